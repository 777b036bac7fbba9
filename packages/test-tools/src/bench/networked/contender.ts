/** The interface of a measured cluster: three processes on loopback, of any system. */
import { readFileSync } from "node:fs";
import type { Server } from "./processes.ts";

export interface Contender {
  readonly name: string;
  readonly servers: readonly Server[];
  put(key: string, value: string): Promise<unknown>;
  /** A linearizable read. */
  read(key: string): Promise<unknown>;
  /** The process of the leader; undefined when there is none. */
  leader(): Promise<Server | undefined>;
  /** Whether a restarted process takes part again. */
  isBack(server: Server): Promise<boolean>;
}

/** Linux counts processor time in this unit, whatever the clock rate of the machine. */
const ticksPerSecond = 100;

/** The processor time that the three processes have used, in seconds; undefined where the system does not report it. */
export function serverSeconds({ servers }: Pick<Contender, "servers">): number | undefined {
  if (process.platform !== "linux") return undefined;
  const ticks = servers.map(({ pid }) => {
    // The name may contain any character. The state and 10 fields follow, and then the user and system time.
    const fields = readFileSync(`/proc/${pid}/stat`, "utf8")
      .replace(/^.*\) /s, "")
      .split(" ");
    return Number(fields[11]) + Number(fields[12]);
  });
  return ticks.reduce((sum, each) => sum + each, 0) / ticksPerSecond;
}
