/** Runs programs of the system. */
import { execFile, spawnSync } from "node:child_process";
import { promisify } from "node:util";

const execute = promisify(execFile);

/** Resolves with the output of the program; rejects with its error message. */
export async function runTool(program: string, ...words: readonly string[]): Promise<string> {
  return (await execute(program, words)).stdout;
}

/** Whether the program exists and succeeds with these arguments. */
export function canRun(program: string, ...words: readonly string[]): boolean {
  return spawnSync(program, words, { stdio: "ignore" }).status === 0;
}

const dies = process.platform === "linux" && canRun("setpriv", "--pdeathsig", "KILL", "true");

/** The same command, but killed when this process ends, if the system supports that. */
export function killedWithParent(command: readonly string[]): readonly string[] {
  return dies ? ["setpriv", "--pdeathsig", "KILL", ...command] : command;
}
