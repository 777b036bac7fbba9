/**
 * Runs commands and returns their output, also if a signal ends them.
 */
import * as Effect from "effect/Effect";
import * as Exit from "effect/Exit";
import * as Fiber from "effect/Fiber";
import type * as Scope from "effect/Scope";
import { expect, onTestFinished, vi } from "vitest";

/** Captures stdout. Returns the text of the single write. */
function takeOutput(): () => string {
  const written = vi.spyOn(process.stdout, "write").mockImplementation((_text, ended: unknown) => {
    if (typeof ended === "function") Reflect.apply(ended, undefined, []);
    return true;
  });
  onTestFinished(() => written.mockRestore());
  return () => {
    expect(written).toHaveBeenCalledOnce();
    return String(written.mock.calls[0]?.[0]);
  };
}

/** Runs a command to its end. */
export async function printedBy(command: Effect.Effect<void, unknown>): Promise<string> {
  const output = takeOutput();
  await Effect.runPromise(command);
  return output();
}

/**
 * Interrupts a command after its first result.
 *
 * @param command calls `hear` at its first result
 */
export async function printedWhenInterrupted(
  command: (hear: () => void) => Effect.Effect<void, unknown, Scope.Scope>,
): Promise<string> {
  const output = takeOutput();
  const { promise: heard, resolve: hear } = Promise.withResolvers<void>();
  const fiber = Effect.runFork(Effect.scoped(command(hear)));
  await heard;
  await Effect.runPromise(Fiber.interrupt(fiber));
  const exit = await Effect.runPromise(Fiber.await(fiber));
  expect(Exit.isFailure(exit) && Exit.hasInterrupts(exit)).toBe(true);
  return output();
}
