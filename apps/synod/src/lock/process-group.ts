/** The process group of a command: the command and all programs that it has started. */
import { errorCode } from "@synod/storage";
import { readdirSync, readFileSync } from "node:fs";

/** Returns false if the group has no process left that this program may signal. */
export function signalGroup(group: number, signal: NodeJS.Signals | 0): boolean {
  try {
    return process.kill(-group, signal);
  } catch (failure) {
    if (errorCode(failure) === "ESRCH" || errorCode(failure) === "EPERM") return false;
    throw failure;
  }
}

/** A zombie process has ended but still takes signals, and in a container without an init program it stays forever. */
export function isGroupRunning(group: number): boolean {
  if (!signalGroup(group, 0)) return false;
  if (process.platform !== "linux") return true;
  const members = processes().filter((each) => each.group === group);
  // If /proc shows none of them, nothing says that they are zombies.
  return members.length === 0 || members.some(({ isZombie }) => !isZombie);
}

interface Process {
  readonly group: number;
  readonly isZombie: boolean;
}

function processes(): Process[] {
  const pids = (unlessHidden(() => readdirSync("/proc")) ?? []).filter((name) => /^\d+$/.test(name));
  return pids.flatMap((pid) => {
    const stat = unlessHidden(() => readFileSync(`/proc/${pid}/stat`, "utf8"));
    if (stat === undefined) return [];
    // The fields after the name, see proc_pid_stat(5). State Z says only that the first thread has ended.
    const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
    return { group: Number(fields[2]), isZombie: fields[0] === "Z" && Number(fields[17]) <= 1 };
  });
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
