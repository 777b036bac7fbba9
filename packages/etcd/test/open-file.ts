import { closeSync, openSync } from "node:fs";
import { onTestFinished } from "vitest";

/** The descriptor of a file that is open until the test ends. */
export function descriptorOf(path: string): number {
  const file = openSync(path, "r");
  onTestFinished(() => closeSync(file));
  return file;
}
