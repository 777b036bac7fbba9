/**
 * Records which process has locked a folder, so that the error of a refused process can name it. The name of a file
 * contains the process id.
 */
import fs from "node:fs";
import { hostname } from "node:os";
import { join } from "node:path";
import { errorCode, isFull } from "./error.ts";

interface Holder {
  /** The path of the file that names the process. */
  readonly path: string;
  readonly pid: number;
  /**
   * The time at which the process started, which distinguishes it from a later process with the same id; empty where
   * the system does not report it.
   */
  readonly started: string;
}

/** Writes the file that names this process as the owner of the folder's lock, and returns its path. */
export function signHolder(folder: string): string {
  // This process has the lock, so the processes that other files name have ended.
  for (const holder of holdersOf(folder)) fs.rmSync(holder.path, { force: true });
  const path = join(folder, `lock.${process.pid}.${startOf(process.pid) ?? ""}`);
  try {
    fs.writeFileSync(path, hostname());
  } catch (cause) {
    // The lock also works without this file, and a node must be able to start on a full disk.
    if (!isFull(cause)) throw cause;
  }
  return path;
}

/** Describes the owner of the lock. */
export function showHolder(folder: string): string {
  const [holder] = holdersOf(folder);
  // The name of the owner's machine. In a container, it is usually the id of the container.
  const host = holder && ifThere(() => fs.readFileSync(holder.path, "utf8"));
  // The file is empty if the disk was full.
  if (holder === undefined || host === undefined || host === "")
    return "another process, unless its file system has no locks";
  if (host !== hostname() || !isAlive(holder)) return `process ${holder.pid} of another container or machine, ${host}`;
  return `process ${holder.pid}${holder.pid === process.pid ? ", which is this one: close the cluster or node that uses it" : ""}`;
}

function holdersOf(folder: string): readonly Holder[] {
  return fs.readdirSync(folder).flatMap((name) => {
    const [, pid, started] = /^lock\.(\d+)\.([0-9a-z-]*)(?:\.[0-9a-f-]{36})?$/.exec(name) ?? [];
    if (pid === undefined || started === undefined) return [];
    return [{ path: join(folder, name), pid: Number(pid), started }];
  });
}

function isAlive({ pid, started }: Holder): boolean {
  try {
    process.kill(pid, 0);
  } catch (cause) {
    // With any other error, the process exists, but this process may not send it signals.
    if (errorCode(cause) === "ESRCH") return false;
  }
  const found = startOf(pid);
  return started === "" || found === undefined || found === started;
}

/**
 * When a process started, as the id of the system's boot and the clock tick since then; undefined where the system does
 * not report it.
 */
function startOf(pid: number): string | undefined {
  return ifThere(() => {
    const boot = fs.readFileSync("/proc/sys/kernel/random/boot_id", "utf8").slice(0, 8);
    const stat = fs.readFileSync(`/proc/${pid}/stat`, "utf8");
    // proc_pid_stat(5): the second field is the program's name in parentheses, which may contain any character. The
    // fields after it begin with the state.
    const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
    const dead = fields[0] === "Z" || fields[0] === "X";
    return dead ? "dead" : `${boot}-${fields[19] ?? ""}`;
  });
}

/** Reads a file or the state of a process; undefined if it no longer exists. */
function ifThere<Result>(read: () => Result): Result | undefined {
  try {
    return read();
  } catch (cause) {
    const code = errorCode(cause);
    if (code === "ENOENT" || code === "ESRCH") return undefined;
    throw cause;
  }
}
