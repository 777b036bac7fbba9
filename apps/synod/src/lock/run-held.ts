/** Runs a command of the system while a lock is held. */
import type { Lock } from "@synod/client";
import { errorCode, errorMessage } from "@synod/storage/internal";
import * as Effect from "effect/Effect";
import { spawn } from "node:child_process";
import { addAbortListener, once } from "node:events";
import { write } from "node:fs";
import { constants } from "node:os";
import { clearTimeout, setTimeout } from "node:timers";
import { setTimeout as pause } from "node:timers/promises";
import { ProgramError } from "@synod/cli/failure";
import { environmentOf } from "./held-lock.ts";
import { isSessionRunning, isStopped, signalChild, signalSession } from "./process-group.ts";

/** Shells add the number of a signal to this to get the exit code. */
const signalBase = 128;
const pollMs = 20;
/** How long a program at a terminal may take to stop by itself at Ctrl-Z. An editor restores the screen first. */
const stoppingMs = 1000;

interface Times {
  /** How long the command may still run after the lock is lost. */
  readonly graceMs: number;
  /** How long the programs that it has started may outlive a command that was asked to end. */
  readonly lingerMs: number;
}

/**
 * Succeeds with the exit code of the command. When the lock is lost, the command is asked to end, and killed
 * before another client can get the lock. When this program is interrupted, it asks the command to end and
 * waits for it.
 */
export function runHeld(
  lock: Lock,
  [program = "", ...words]: readonly string[],
  times: Times,
): Effect.Effect<number, ProgramError> {
  return Effect.callback((resume) => {
    const interrupted = new AbortController();
    const done = run(lock, { program, words, ...times }, interrupted.signal).then(
      // If the lock was lost, the command was stopped early, so its exit code must not report success.
      (code) => resume(Effect.succeed(lock.isHeld ? code : code || 1)),
      (failure: unknown) =>
        resume(Effect.fail(new ProgramError({ message: `${program} cannot be run: ${errorMessage(failure)}` }))),
    );
    return Effect.promise(() => {
      interrupted.abort();
      return done;
    });
  });
}

/** By default these signals would end only this program, and its command would go on without the lock. */
export function interruptOnFatalSignals(): void {
  let isInterrupted = false;
  for (const signal of ["SIGHUP", "SIGQUIT", "SIGUSR2", "SIGALRM"]) {
    process.on(signal, () => {
      if (isInterrupted) return;
      isInterrupted = true;
      // Node cannot see that `nohup` has asked to ignore SIGHUP.
      void tell(
        `ending because of ${signal}${signal === "SIGHUP" ? "; to outlast a logout, start it with setsid" : ""}`,
      );
      process.kill(process.pid, "SIGTERM");
    });
  }
}

/** Writes in the background, because a full pipe or Ctrl-S would block the timer that kills the command. */
function tell(text: string): Promise<void> {
  const line = `synod: ${text}\n`;
  return new Promise((resolve) =>
    write(process.stderr.fd, line, (failure) => {
      // A full pipe that does not block: the stream queues the line. After any other error, nobody reads the output.
      if (errorCode(failure) === "EAGAIN") process.stderr.write(line);
      resolve();
    }),
  );
}

interface Command extends Times {
  readonly program: string;
  readonly words: readonly string[];
}

/**
 * Ctrl-Z, and a read of the terminal from the background, stop only this program's process group. The command must stop too,
 * because nothing confirms its lock meanwhile.
 *
 * @param mayStopItself whether the command is at the terminal, and has not stopped yet
 */
function pauseTogether(lock: Lock, send: (signal: NodeJS.Signals) => void, mayStopItself: () => boolean): Disposable {
  let stopping: NodeJS.Timeout | undefined;
  const stopWithin = (timeMs: number): void => {
    if (timeMs > 0 && mayStopItself()) stopping = setTimeout(stopWithin, pollMs, timeMs - pollMs);
    else stop();
  };
  // The timer lets a SIGCONT that has already arrived cancel the stop.
  const stopSoon = (): void => void (stopping ??= setTimeout(stopWithin, 0, stoppingMs));
  const cancel = (): void => {
    clearTimeout(stopping);
    stopping = undefined;
  };
  const listen = (): void => void process.on("SIGTSTP", stopSoon).on("SIGTTIN", stopSoon).on("SIGCONT", cancel);
  const stopListening = (): void => {
    process.off("SIGTSTP", stopSoon).off("SIGTTIN", stopSoon).off("SIGCONT", cancel);
    cancel();
  };
  const stop = (): void => {
    send("SIGSTOP");
    stopListening();
    // This call returns when the program continues, or at once if there is no shell that could continue it.
    process.kill(process.pid, "SIGTSTP");
    listen();
    if (lock.isHeld) return send("SIGCONT");
    send("SIGKILL");
    process.stderr.write(`synod: the lock ${lock.key} was lost during the pause; killing the command\n`);
  };
  listen();
  return { [Symbol.dispose]: stopListening };
}

async function run(
  lock: Lock,
  { program, words, graceMs, lingerMs }: Command,
  interrupted: AbortSignal,
): Promise<number> {
  // The command gets its own session, so that everything it started can be stopped with it. At a terminal it
  // must stay in the terminal's group.
  const hasGroups = process.platform !== "win32";
  const detached = hasGroups && !process.stdin.isTTY;
  const mayStopItself = (): boolean => !detached && pid !== undefined && !isStopped(pid);
  // It listens before the command starts, so that no Ctrl-Z comes in between.
  using _paused = hasGroups ? pauseTogether(lock, (signal) => send(signal), mayStopItself) : undefined;
  const child = spawn(program, words, { stdio: "inherit", env: { ...process.env, ...environmentOf(lock) }, detached });
  const { pid } = child;
  const send = (signal: NodeJS.Signals): void => {
    // For a command of another user, such as sudo, `child.kill` would fail the wait, and so release the lock.
    if (pid !== undefined) (detached ? signalSession : signalChild)(pid, signal);
  };
  let killing: NodeJS.Timeout | undefined;
  let told: Promise<void> | undefined;
  using _lost = addAbortListener(lock.signal, () => {
    told = tell(`${errorMessage(lock.signal.reason)}; ending ${program}`);
    send("SIGTERM");
    killing = setTimeout(send, graceMs, "SIGKILL");
  });
  using _interrupted = addAbortListener(interrupted, () => send("SIGTERM"));
  try {
    const [code, signal] = (await once(child, "exit")) as [number | null, NodeJS.Signals | null];
    const wasAsked = lock.signal.aborted || interrupted.aborted;
    if (detached && pid !== undefined && (wasAsked || signal !== null)) {
      // A script ends at once, while the programs that it has started may still work.
      if (!wasAsked) send("SIGTERM");
      const until = performance.now() + (lock.signal.aborted ? graceMs : lingerMs);
      while (performance.now() < until && isSessionRunning(pid)) await pause(pollMs);
      send("SIGKILL");
    }
    return code ?? signalBase + (signal === null ? 0 : constants.signals[signal]);
  } finally {
    clearTimeout(killing);
    await told;
  }
}
