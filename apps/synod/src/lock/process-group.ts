/**
 * The processes of a command: the command and all programs that it has started. They share its session, but a program such as
 * `timeout` makes a process group of its own. Only Linux shows these groups.
 */
import { errorCode } from "@synod/storage/internal";
import { readdirSync, readFileSync } from "node:fs";

/** Returns false if the group has no process left that this program may signal. */
export function signalGroup(group: number, signal: NodeJS.Signals | 0): boolean {
  return signalProcess(-group, signal);
}

/** Signals a process, or its whole group if it has made one. */
export function signalChild(pid: number, signal: NodeJS.Signals): void {
  if (process.platform === "win32" || !signalGroup(pid, signal)) signalProcess(pid, signal);
}

function signalProcess(pid: number, signal: NodeJS.Signals | 0): boolean {
  try {
    return process.kill(pid, signal);
  } catch (failure) {
    if (errorCode(failure) === "ESRCH" || errorCode(failure) === "EPERM") return false;
    throw failure;
  }
}

export function signalSession(session: number, signal: NodeJS.Signals): void {
  for (const group of new Set([session, ...processesOf(session).map((each) => each.group)])) signalGroup(group, signal);
}

/** A zombie process has ended but still takes signals, and in a container without an init program it stays forever. */
export function isSessionRunning(session: number): boolean {
  const members = processesOf(session);
  // If /proc shows none of them, nothing says that they are zombies.
  if (members.length === 0) return signalGroup(session, 0);
  return members.some(({ group, isZombie }) => !isZombie && signalGroup(group, 0));
}

interface Process {
  readonly group: number;
  readonly isZombie: boolean;
}

function processesOf(session: number): Process[] {
  if (process.platform !== "linux") return [];
  const pids = (unlessHidden(() => readdirSync("/proc")) ?? []).filter((name) => /^\d+$/.test(name));
  return pids.map(fieldsOf).flatMap((fields) => {
    if (Number(fields[3]) !== session) return [];
    // State Z says only that the first thread has ended.
    return { group: Number(fields[2]), isZombie: fields[0] === "Z" && Number(fields[17]) <= 1 };
  });
}

/** Always false outside Linux. */
export function isStopped(pid: number): boolean {
  return fieldsOf(pid)[0] === "T";
}

/** The fields after the name, see proc_pid_stat(5); none if the process is hidden. */
function fieldsOf(pid: number | string): readonly string[] {
  const stat = unlessHidden(() => readFileSync(`/proc/${pid}/stat`, "utf8"));
  return stat?.slice(stat.lastIndexOf(")") + 2).split(" ") ?? [];
}

/** Returns undefined for a process that has just ended, or that this user may not see. */
function unlessHidden<Result>(read: () => Result): Result | undefined {
  try {
    return read();
  } catch (failure) {
    if (["ENOENT", "ESRCH", "EACCES", "EPERM"].includes(errorCode(failure) ?? "")) return undefined;
    throw failure;
  }
}
