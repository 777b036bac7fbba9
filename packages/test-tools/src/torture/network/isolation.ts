/**
 * Runs the test in its own network and mount namespaces. The kernel removes them with the last process, however it
 * ends.
 */
import * as Effect from "effect/Effect";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { RuleBroken } from "@synod/cli/failure";
import { canRun, killedWithParent } from "../tools.ts";

/** This variable is set in the process inside the namespaces. */
const mark = "SYNOD_TORTURE_ISOLATED";
const unshare = ["unshare", "--net", "--mount"] as const;

export const isIsolated = process.env[mark] === "yes";

/** Whether the user may create namespaces on this machine, and the necessary tools are installed. */
export function canIsolate(): boolean {
  const [program, ...words] = unshare;
  return process.platform === "linux" && canRun(program, ...words, "sh", "-c", "ip netns list && nft list tables");
}

/** Runs this command again inside new namespaces. The inner command prints the report. */
export const runIsolated: Effect.Effect<void, RuleBroken> = Effect.callback((resume) => {
  const [program = "", ...words] = killedWithParent([
    ...unshare,
    process.execPath,
    ...process.execArgv,
    ...process.argv.slice(1),
  ]);
  const child = spawn(program, words, { stdio: "inherit", env: { ...process.env, [mark]: "yes" } });
  const exited = once(child, "exit");
  void exited.then(([code]: unknown[]) => resume(code === 0 ? Effect.void : Effect.fail(new RuleBroken())));
  return Effect.promise(async () => {
    child.kill("SIGINT");
    await exited;
  });
});
