import * as Console from "effect/Console";
import * as Effect from "effect/Effect";
import * as Fiber from "effect/Fiber";
import { once } from "node:events";
import { expect, test } from "vitest";
import { cancellable } from "../src/connection/cancellable.ts";

async function errorsAfterInterrupting(run: Parameters<typeof cancellable>[0]): Promise<readonly string[]> {
  const errors: string[] = [];
  const output = { ...globalThis.console, error: (text: string) => void errors.push(text) };
  const fiber = Effect.runFork(Effect.provideService(cancellable(run), Console.Console, output));
  await Effect.runPromise(Fiber.interrupt(fiber));
  return errors;
}

test("Ctrl-C cancels a command, and prints its answer to that", async () => {
  const errors = await errorsAfterInterrupting(async (signal) => {
    await once(signal, "abort");
    return { refusal: "cancelled: the command may still take effect" };
  });
  expect(errors).toEqual(["(error) cancelled: the command may still take effect"]);
});

test("Ctrl-C also ends a command that ignores its signal", async () => {
  expect(await errorsAfterInterrupting(() => new Promise(() => undefined))).toEqual([]);
});
