/**
 * Runs a command in the process of the test, because starting the program takes a second.
 */
import * as Console from "effect/Console";
import * as Effect from "effect/Effect";
import * as Layer from "effect/Layer";
import * as Runtime from "effect/Runtime";
import * as Command from "effect/cli/Command";
import { Readable } from "node:stream";
import { vi } from "vitest";
import { cliConventions } from "@synod/cli/command-line";
import { synodFor } from "../src/commands.ts";
import { platform } from "../src/platform.ts";
import type { Ended } from "./program.ts";

/** Passes the output of a stream to the test. Returns a function that ends this. */
function readOutput(stream: NodeJS.WriteStream, add: (text: string) => void): () => void {
  const written = vi.spyOn(stream, "write").mockImplementation((data, ended: unknown) => {
    add(typeof data === "string" ? data : Buffer.from(data).toString());
    if (typeof ended === "function") Reflect.apply(ended, undefined, []);
    return true;
  });
  return () => written.mockRestore();
}

/** Makes this process read `input` as its standard input. Returns a function that ends this. */
function giveInput(input: string | Uint8Array): () => void {
  const own = Object.getOwnPropertyDescriptor(process, "stdin") ?? {};
  Object.defineProperty(process, "stdin", { value: Readable.from([Buffer.from(input)]), configurable: true });
  return () => void Object.defineProperty(process, "stdin", own);
}

/** Runs a command with this input to its end. */
export async function runHere(words: readonly string[], input: string | Uint8Array = ""): Promise<Ended> {
  let stdout = "";
  let stderr = "";
  const output: Console.Console = {
    ...globalThis.console,
    log: (text: string) => void (stdout += `${text}\n`),
    error: (text: string) => void (stderr += `${text}\n`),
  };
  const restores = [
    giveInput(input),
    readOutput(process.stdout, (text) => (stdout += text)),
    readOutput(process.stderr, (text) => (stderr += text)),
  ];
  try {
    const exit = await Command.runWith(await synodFor(words), { version: "1.2.3" })(words).pipe(
      Effect.provide(Layer.merge(platform, cliConventions(words))),
      Effect.provideService(Console.Console, output),
      Effect.runPromiseExit,
    );
    const code = await new Promise<number>((resolve) => Runtime.defaultTeardown(exit, resolve));
    return { code, stdout, stderr };
  } finally {
    for (const restore of restores) restore();
  }
}

/**
 * Runs commands that change the members. On a busy machine, the new members may not all answer in time, and the change
 * is refused. Then everything is run again.
 */
export function changeHere(run: () => Promise<Ended>): Promise<Ended> {
  return vi.waitUntil(
    async () => {
      const ended = await run();
      return ended.stdout.includes("too few of the new members answer") ? undefined : ended;
    },
    { timeout: 60_000 },
  );
}
