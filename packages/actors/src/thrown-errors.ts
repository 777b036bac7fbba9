/** Comlink passes on only the name, message and stack of a thrown error. But its codes and causes decide what happens next. */
import { causesOf } from "@synod/storage/internal";
import Comlink from "comlink";

type Fields = Readonly<Record<string, unknown>>;

/** Comlink's own form with `causes` added, because a program may use the same comlink for its own threads. */
type Thrown =
  | { readonly isError: true; readonly value: Fields; readonly causes?: readonly Fields[] }
  | { readonly isError: false; readonly value: unknown };

const original = Comlink.transferHandlers.get("throw");

/** Both threads must call this before an error passes between them. */
export function keepCausesInCalls(): void {
  Comlink.transferHandlers.set("throw", {
    canHandle: (thrown): thrown is { value: unknown } => original?.canHandle(thrown) === true,
    serialize({ value }: { value: unknown }): [Thrown, []] {
      if (!(value instanceof Error)) return [{ isError: false, value }, []];
      const [own = {}, ...causes] = causesOf(value).map(fieldsOf);
      return [{ isError: true, value: own, causes }, []];
    },
    deserialize(thrown: Thrown): never {
      throw thrown.isError ? errorOf(thrown.value, thrown.causes ?? []) : thrown.value;
    },
  });
}

/** Other fields than texts and numbers may be impossible to copy. */
function fieldsOf(error: Fields): Fields {
  const { name, message, stack } = error;
  const fields = Object.entries({ ...error, name, message, stack });
  return Object.fromEntries(fields.filter(([, value]) => typeof value === "string" || typeof value === "number"));
}

function errorOf(fields: Fields, [cause, ...earlier]: readonly Fields[]): Error {
  return Object.assign(new Error("", cause && { cause: errorOf(cause, earlier) }), fields);
}
