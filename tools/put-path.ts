/**
 * Counts the function calls of one put, in the client and in three nodes of Multi-Paxos: `npm run put-path`.
 * `npm run put-path -- 40` also lists the 40 functions that are called most.
 */
import { putPathGoals, showGoal } from "../packages/test-tools/src/bench/goals/goals.ts";
import { newClusterInTurns } from "./cluster-in-turns.ts";
import { callsOf, countCalls } from "./counted-calls.ts";

const puts = 200;
const ticks = 500;

const { client, takeTurns, tick, finish } = await newClusterInTurns();
const put = (key: string): Promise<void> => finish(client.put(key, "0123456789abcdef"));

// A replica tests its snapshots whenever the number of values has doubled. No test falls into the measured puts.
for (let index = 0; index < 300; index++) await put(`key-${index % 10}`);

const count = countCalls();
for (let index = 0; index < puts; index++) await put(`key-${index % 10}`);
const ofPuts = count().filter(({ calls }) => calls >= puts);
const idle = (times: number): void => {
  for (let index = 0; index < times; index++) {
    tick();
    for (let turn = 0; turn < 3; turn++) takeTurns();
  }
};
// Messages that follow the last put should not count.
idle(20);
count();
idle(ticks);
const ofTicks = count();

const found = {
  calls: callsOf("put", ofPuts, puts),
  functions: ofPuts.length,
  files: new Set(ofPuts.map(({ file }) => file)).size,
  callsOfIdleTick: callsOf("tick", ofTicks, ticks),
};
for (const name of ["calls", "functions", "files"] as const) {
  const goal = putPathGoals[name];
  process.stdout.write(`${goal.figure}: ${found[name]} (goal: ${showGoal(goal, found[name])})\n`);
}
process.stdout.write(`function calls of a tick of three idle nodes: ${found.callsOfIdleTick}\n`);
// The connections between the nodes would keep the process alive.
process.exit(0);
