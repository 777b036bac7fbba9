/**
 * A lock of the operating system. It ends with the process or thread that has it, even if that is killed.
 *
 * Node has no call that locks a file. SQLite, which is part of Node, can lock files on every system, and also separates
 * the threads of a process. But POSIX drops such a lock as soon as the process closes any descriptor of the file, for
 * example after copying the folder. A lock of flock(2) lasts until its own descriptor is closed, so the command `flock`
 * takes one in addition, for a descriptor of this process. On systems without this command, only SQLite's lock is used.
 */
import { spawnSync } from "node:child_process";
import { openSync, truncateSync } from "node:fs";
import type { DatabaseSync } from "node:sqlite";
import { loadSqlite } from "./load-sqlite.ts";
import { closeFile } from "./node-files.ts";

/** SQLite's primary result code for "another connection has the lock". */
const busy = 5;
/** The codes for "malformed", which SQLite also gives for a read that fails with EIO, and for "not a database". */
const damaged = [11, 26];
/** How long to try. Two processes that start at the same moment may block each other for an instant. */
const patienceMs = 100;

/** Keeps each connection referenced. Otherwise it would be collected and closed, which would release its lock. */
const connections = new Set<DatabaseSync>();

/**
 * Takes the lock. Its two files are never removed, because two later processes could otherwise lock one file each.
 *
 * @returns a function that releases the lock; undefined if another process has it
 */
export function takeLock(path: string): (() => void) | undefined {
  // This file comes first, because SQLite does not say why it cannot open one.
  const descriptor = openSync(`${path}.flock`, "a");
  let connection: DatabaseSync | undefined;
  try {
    connection = connect(`${path}.sqlite`);
  } finally {
    if (connection === undefined) closeFile(descriptor);
  }
  if (connection === undefined) return undefined;
  connections.add(connection);
  const drop = (): void => {
    closeFile(descriptor);
    connections.delete(connection);
    connection.close();
  };
  if (!isTaken(descriptor)) return drop;
  drop();
  return undefined;
}

function connect(path: string, mayRepair = true): DatabaseSync | undefined {
  const { DatabaseSync } = loadSqlite();
  const connection = new DatabaseSync(path, { timeout: patienceMs });
  try {
    // A journal file would need room on a full disk. SQLite's defensive mode, which Node turns on, ignores OFF.
    connection.exec("PRAGMA journal_mode = MEMORY; BEGIN EXCLUSIVE");
    return connection;
  } catch (cause) {
    connection.close();
    const result = typeof cause === "object" && cause !== null && "errcode" in cause ? Number(cause.errcode) : 0;
    if ((result & 0xff) === busy) return undefined;
    if (!damaged.includes(result) || !mayRepair) throw cause;
    // The file has no content that matters, and nobody has its lock.
    truncateSync(path);
    return connect(path, false);
  }
}

/**
 * Returns whether another process has the flock(2) lock. If not, this descriptor now has it, unless the file system
 * does not support such locks. BusyBox's `flock` exits with 1 for every error, but prints a message for all errors
 * except "in use".
 */
function isTaken(descriptor: number): boolean {
  const mayAsk = process.permission?.has("child") ?? true;
  if (process.platform !== "linux" || !mayAsk) return false;
  const { status, stderr } = spawnSync("flock", ["-n", "3"], { stdio: ["ignore", "ignore", "pipe", descriptor] });
  return status === 1 && !/^flock: /m.test(stderr.toString());
}
