import { spawn } from "node:child_process";

/** A command that takes longer than this is stopped. */
const commandTimeoutMs = 180_000;

/** The environment of a user's shell: without npm's variables of this workspace, and without flags for Node. */
const environment = Object.fromEntries(
  Object.entries(process.env).filter(
    ([name]) => !/^(npm_(package|lifecycle|config_local_prefix)|NODE_OPTIONS$)/.test(name),
  ),
);

/** How a command ended. */
export interface Finished {
  readonly ok: boolean;
  readonly stdout: string;
  /** Standard output and standard error together, in the order in which they were written. */
  readonly output: string;
}

/** Runs a command to its end, with an empty standard input. Rejects only if the command cannot be started. */
export const run = (command: string, args: readonly string[], folder: string): Promise<Finished> =>
  new Promise((resolve, reject) => {
    const child = spawn(command, args, {
      cwd: folder,
      env: environment,
      timeout: commandTimeoutMs,
      stdio: ["ignore", "pipe", "pipe"],
    });
    let stdout = "";
    let output = "";
    child.stdout.setEncoding("utf8").on("data", (chunk: string) => {
      stdout += chunk;
      output += chunk;
    });
    child.stderr.setEncoding("utf8").on("data", (chunk: string) => {
      output += chunk;
    });
    child.on("error", reject);
    child.on("close", (code, signal) => {
      if (signal !== null) output += `\nstopped by ${signal}`;
      resolve({ ok: code === 0, stdout, output });
    });
  });

/**
 * Runs a command that must succeed.
 *
 * @returns its standard output
 * @throws Error with its complete output if it fails
 */
export const mustRun = async (command: string, args: readonly string[], folder: string): Promise<string> => {
  const finished = await run(command, args, folder);
  if (!finished.ok) throw new Error(`${command} ${args.join(" ")} failed in ${folder}:\n${finished.output}`);
  return finished.stdout;
};

/** Like `mustRun`, for npm. On Windows only a shell can start it by its name, so a script of npm starts the one that runs it. */
export const npm = (args: readonly string[], folder: string): Promise<string> => {
  const script = process.env["npm_execpath"];
  return script === undefined ? mustRun("npm", args, folder) : mustRun(process.execPath, [script, ...args], folder);
};
