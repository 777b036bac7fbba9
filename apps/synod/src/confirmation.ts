/** Asks the person at the terminal before a command changes much. */
import { createInterface } from "node:readline";

/** Resolves with false at once if the input is no terminal. */
export function isConfirmed(question: string, signal: AbortSignal): Promise<boolean> {
  if (process.stdin.isTTY !== true) return Promise.resolve(false);
  process.stderr.write(`${question} Type yes: `);
  const input = createInterface({ input: process.stdin, terminal: false, signal });
  let answer = "";
  input.once("line", (line) => {
    answer = line;
    input.close();
  });
  return new Promise((resolve) => input.once("close", () => resolve(/^y(es)?$/i.test(answer.trim()))));
}
