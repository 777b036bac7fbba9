/** The processor time of processes, which Linux reports. */
import { readFileSync } from "node:fs";

/** That of this process and of the others, each with its child processes that have ended. */
export function coreSeconds(pids: readonly number[]): number {
  // Linux counts in hundredths of a second. After the name and 11 fields come its own two times, and those of ended children.
  const ticks = [process.pid, ...pids].flatMap((pid) =>
    readFileSync(`/proc/${pid}/stat`, "utf8")
      .replace(/^.*\) /s, "")
      .split(" ")
      .slice(11, 15),
  );
  return ticks.reduce((sum, each) => sum + Number(each), 0) / 100;
}

export function childrenOf(pid: number): readonly number[] {
  return (readFileSync(`/proc/${pid}/task/${pid}/children`, "utf8").match(/\d+/g) ?? []).map(Number);
}
