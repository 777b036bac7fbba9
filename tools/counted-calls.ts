/** Counts the function calls in the sources of the packages, which a busy machine does not change. */
import { Session } from "node:inspector";

export interface Called {
  readonly name: string;
  /** Relative to the folder `packages`. */
  readonly file: string;
  readonly calls: number;
}

const packages = new URL("../packages/", import.meta.url).href;

/** Begins to count. The result returns the functions that were called since it last ran. */
export function countCalls(): () => readonly Called[] {
  const session = new Session();
  session.connect();
  session.post("Profiler.enable");
  session.post("Profiler.startPreciseCoverage", { callCount: true, detailed: false });
  const take = (): readonly Called[] => {
    const called: Called[] = [];
    session.post("Profiler.takePreciseCoverage", (failure, { result }) => {
      if (failure !== null) throw failure;
      for (const { url, functions } of result) {
        if (!url.startsWith(packages) || !url.includes("/src/")) continue;
        for (const { functionName: name, ranges } of functions) {
          const calls = ranges[0]?.count ?? 0;
          if (calls > 0) called.push({ name, file: url.slice(packages.length), calls });
        }
      }
    });
    return called;
  };
  take();
  return take;
}

/** Returns the number of calls per repetition. Also lists the functions that are called most, if the user has asked for that. */
export function callsOf(what: string, called: readonly Called[], times: number): number {
  const listed = called.toSorted((one, other) => other.calls - one.calls).slice(0, Number(process.argv[2] ?? 0));
  for (const { name, file, calls } of listed) {
    process.stdout.write(`${what} ${(calls / times).toFixed(1).padStart(7)} ${name || "(anonymous)"}, ${file}\n`);
  }
  return Math.round(called.reduce((sum, { calls }) => sum + calls, 0) / times);
}
