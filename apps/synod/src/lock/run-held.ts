/** Runs a command of the system while a lock is held. */
import type { Lock } from "@synod/client";
import * as Effect from "effect/Effect";
import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { constants } from "node:os";
import { clearTimeout, setTimeout } from "node:timers";
import { ProgramError } from "@synod/cli/failure";
import { environmentOf } from "./held-lock.ts";

/** Shells add the number of a signal to this to get the exit code. */
const signalBase = 128;

/**
 * Succeeds with the exit code of the command. When the lock is lost, the command is asked to end, and killed after
 * `graceMs`, before another client can get the lock. When this program is interrupted, it asks the command to end and
 * waits for it.
 */
export function runHeld(
  lock: Lock,
  [program = "", ...words]: readonly string[],
  graceMs: number,
): Effect.Effect<number, ProgramError> {
  return Effect.callback((resume) => {
    const environment = { ...process.env, ...environmentOf(lock) };
    // The command gets its own process group, so that everything it started can be stopped with it. At a terminal it
    // must stay in the terminal's group.
    const detached = process.platform !== "win32" && !process.stdin.isTTY;
    const child = spawn(program, words, { stdio: "inherit", env: environment, detached });
    let killing: NodeJS.Timeout | undefined;
    const lose = (): void => {
      process.stderr.write(`synod: ${String(Object(lock.signal.reason).message)}; ending ${program}\n`);
      end(child, "SIGTERM", detached);
      killing = setTimeout(() => end(child, "SIGKILL", detached), graceMs);
    };
    const settle = (outcome: Effect.Effect<number, ProgramError>): void => {
      clearTimeout(killing);
      lock.signal.removeEventListener("abort", lose);
      resume(outcome);
    };
    child.once("error", ({ message }) => {
      settle(Effect.fail(new ProgramError({ message: `${program} cannot be run: ${message}` })));
    });
    child.once("exit", (code, signal) => {
      const ended = code ?? signalBase + (signal === null ? 0 : constants.signals[signal]);
      // If the lock was lost, the command was stopped early, so its exit code must not report success.
      settle(Effect.succeed(lock.isHeld ? ended : ended || 1));
    });
    if (lock.signal.aborted) lose();
    else lock.signal.addEventListener("abort", lose);
    return Effect.promise(async () => {
      if (child.pid === undefined || child.exitCode !== null || child.signalCode !== null) return;
      const ended = once(child, "exit");
      end(child, "SIGTERM", detached);
      await ended;
    });
  });
}

function end(child: ChildProcess, signal: NodeJS.Signals, withGroup: boolean): void {
  if (child.pid === undefined || child.exitCode !== null || child.signalCode !== null) return;
  if (withGroup) process.kill(-child.pid, signal);
  else child.kill(signal);
}
