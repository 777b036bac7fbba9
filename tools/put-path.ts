/**
 * Counts the function calls of one put, in the client and in three nodes of Multi-Paxos: `npm run put-path`. Fails if
 * there are more than the limits below allow. `npm run put-path -- 40` also lists the 40 functions that are called
 * most.
 */
import { putPathGoals, showGoal } from "../packages/test-tools/src/bench/goals/goals.ts";
import { newClusterInTurns } from "./cluster-in-turns.ts";
import { Session } from "node:inspector";

/** The limits for one put, and for one tick of three idle nodes. Lower them whenever the path gets shorter. */
const most = { calls: 1022, functions: 234, files: 52, callsOfIdleTick: 270 };

const puts = 200;
const ticks = 500;
const packages = new URL("../packages/", import.meta.url).href;

const { client, takeTurns, tick, finish } = await newClusterInTurns();
const put = (key: string): Promise<void> => finish(client.put(key, "0123456789abcdef"));

interface Called {
  readonly name: string;
  readonly file: string;
  readonly calls: number;
}

/** Returns the functions of the packages that were called since the last count. */
function count(session: Session): readonly Called[] {
  const called: Called[] = [];
  session.post("Profiler.takePreciseCoverage", (failure, { result }) => {
    if (failure !== null) throw failure;
    for (const { url, functions } of result) {
      if (!url.startsWith(packages)) continue;
      for (const { functionName: name, ranges } of functions) {
        const calls = ranges[0]?.count ?? 0;
        if (calls > 0) called.push({ name, file: url.slice(packages.length), calls });
      }
    }
  });
  return called;
}

// A replica tests its snapshots whenever the number of values has doubled. No test falls into the measured puts.
for (let index = 0; index < 300; index++) await put(`key-${index % 10}`);

const session = new Session();
session.connect();
session.post("Profiler.enable");
session.post("Profiler.startPreciseCoverage", { callCount: true, detailed: false });
count(session);
for (let index = 0; index < puts; index++) await put(`key-${index % 10}`);
const ofPuts = count(session).filter(({ calls }) => calls >= puts);
const idle = (times: number): void => {
  for (let index = 0; index < times; index++) {
    tick();
    for (let turn = 0; turn < 3; turn++) takeTurns();
  }
};
// Messages that follow the last put should not count.
idle(20);
count(session);
idle(ticks);
const ofTicks = count(session);
session.disconnect();

/**
 * Returns the number of calls per repetition. Also lists the functions that are called most, if the user has asked for
 * that.
 */
function callsOf(what: string, called: readonly Called[], times: number): number {
  const listed = called.toSorted((one, other) => other.calls - one.calls).slice(0, Number(process.argv[2] ?? 0));
  for (const { name, file, calls } of listed) {
    process.stdout.write(`${what} ${(calls / times).toFixed(1).padStart(7)} ${name || "(anonymous)"}, ${file}\n`);
  }
  return Math.round(called.reduce((sum, { calls }) => sum + calls, 0) / times);
}

const found: typeof most = {
  calls: callsOf("put", ofPuts, puts),
  functions: ofPuts.length,
  files: new Set(ofPuts.map(({ file }) => file)).size,
  callsOfIdleTick: callsOf("tick", ofTicks, ticks),
};
process.stdout.write(`found   ${JSON.stringify(found)}\nallowed ${JSON.stringify(most)}\n`);
for (const name of ["calls", "functions", "files"] as const) {
  const goal = putPathGoals[name];
  process.stdout.write(`${goal.figure}: ${found[name]} (goal: ${showGoal(goal, found[name])})\n`);
}
const isShort =
  found.calls <= most.calls &&
  found.functions <= most.functions &&
  found.files <= most.files &&
  found.callsOfIdleTick <= most.callsOfIdleTick;
// The connections between the nodes would keep the process alive.
process.exit(isShort ? 0 : 1);
