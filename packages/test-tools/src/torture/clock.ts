/** Gives each node its own adjustable clock, if libfaketime is installed. */
import { globSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const library = process.platform === "linux" ? globSync("/usr/lib/*/faketime/libfaketimeMT.so.1")[0] : undefined;

export const hasFakeClock = library !== undefined;

/** The file that says by how many seconds the clock of a node differs. */
export function clockFile(folder: string): string {
  return join(folder, "clock");
}

/** A command that runs another one with the clock of a node. */
export function withClock(folder: string, command: readonly string[]): readonly string[] {
  if (library === undefined) return command;
  writeFileSync(clockFile(folder), "+0");
  const settings = {
    LD_PRELOAD: library,
    FAKETIME_TIMESTAMP_FILE: clockFile(folder),
    FAKETIME_DONT_FAKE_MONOTONIC: "1",
    FAKETIME_CACHE_DURATION: "1",
  };
  return ["env", ...Object.entries(settings).map(([name, value]) => `${name}=${value}`), ...command];
}
