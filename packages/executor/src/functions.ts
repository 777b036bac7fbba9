/** Calls the functions of a definition by their names. */
import { type MachineDefinition, checkInput } from "@synod/machines/internal";

/** Throws what the function or its schema throws. */
export function callFunction(
  code: MachineDefinition,
  kind: "command" | "query",
  name: string,
  [state, input, context]: readonly [state: object, input: unknown, context: object],
): unknown {
  const functions = kind === "command" ? code.commands : code.queries;
  const run = Object.hasOwn(functions, name) ? functions[name] : undefined;
  if (run === undefined) {
    throw new TypeError(
      `the cluster runs version ${code.version} of the machine ${code.name}, which has no ${kind} ${name}`,
    );
  }
  const answer: unknown = Reflect.apply(run, functions, [state, checkedInput(code, name, input), context]);
  // The caller learns that a promise is no answer. Its rejection would only repeat that.
  if (answer instanceof Promise) answer.catch(() => undefined);
  return answer;
}

/** @throws InvalidInput */
export function checkedInput({ inputs }: MachineDefinition, name: string, input: unknown): unknown {
  const schema = Object.hasOwn(inputs, name) ? inputs[name] : undefined;
  return schema === undefined ? input : checkInput(schema, input, name);
}
