/**
 * Finds out which machine has opened a connection, if all are on loopback: the machine whose process has the socket at
 * the other end.
 */
import { readdirSync, readFileSync, readlinkSync } from "node:fs";

/**
 * @param port the port of the caller
 * @param notes for each machine, the file with the id of its process
 * @returns 0 when the caller is none of them, and so a client
 */
export function callerOf(port: number, notes: ReadonlyMap<number, string>): number {
  const socket = socketAt(port);
  for (const [machine, note] of notes) {
    if (socket !== undefined && hasOpen(note, socket)) return machine;
  }
  return 0;
}

/** The name of a socket, as in `/proc/net/tcp` and `/proc/PID/fd`. */
function socketAt(port: number): string | undefined {
  const local = `:${port.toString(16).toUpperCase().padStart(4, "0")}`;
  for (const line of readFileSync("/proc/net/tcp", "utf8").split("\n")) {
    const fields = line.trim().split(/\s+/);
    if (fields[1]?.endsWith(local) === true && fields[9] !== "0") return `socket:[${fields[9]}]`;
  }
  return undefined;
}

/** Whether a process has a socket open; false when the process has ended meanwhile. */
function hasOpen(note: string, socket: string): boolean {
  try {
    const folder = `/proc/${readFileSync(note, "utf8").trim()}/fd`;
    return readdirSync(folder).some((file) => readlinkSync(`${folder}/${file}`) === socket);
  } catch (failure) {
    if (failure instanceof Error && "code" in failure && failure.code === "ENOENT") return false;
    throw failure;
  }
}
