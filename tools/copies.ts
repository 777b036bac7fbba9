/**
 * Counts how often three nodes of Multi-Paxos copy each byte of a value, and how much memory they allocate for it:
 * `npm run copies`. Fails if a count is above its limit. `npm run copies -- 20` also lists the 20 places that copy or
 * allocate most.
 */
import { counted } from "./counted-copies.ts";
import { copyGoals, showGoal } from "../packages/test-tools/src/bench/goals/goals.ts";
import { newClusterInTurns } from "./cluster-in-turns.ts";
import { FileLog } from "@synod/storage";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

/** The limits for each byte of a value. Lower them whenever a copy is removed. */
const loads = [
  { valueBytes: 64 * 1024, durable: true, mostCopied: 9, mostTaken: 1.3 },
  { valueBytes: 64 * 1024, durable: false, mostCopied: 6, mostTaken: 1.3 },
  { valueBytes: 1024, durable: true, mostCopied: 10.1, mostTaken: 1.3 },
  { valueBytes: 1024, durable: false, mostCopied: 6.9, mostTaken: 1.3 },
];

const puts = 50;
const listed = Number(process.argv[2] ?? 0);
let isWithin = true;

for (const { valueBytes, durable, mostCopied, mostTaken } of loads) {
  const folder = mkdtempSync(join(tmpdir(), "synod-copies-"));
  const cluster = await newClusterInTurns(
    durable ? (owner) => new FileLog(join(folder, owner.replaceAll(" ", "-")), owner) : undefined,
  );
  const put = (index: number): Promise<void> =>
    cluster.finish(cluster.client.put(`key-${index % 5}`, "x".repeat(valueBytes)));
  // The state machine checks after 64 puts, and then after 128, whether its state can be saved.
  for (let index = 0; index < 70; index++) await put(index);
  const before = { ...counted };
  if (listed > 0) counted.places = new Map();
  for (let index = 0; index < puts; index++) await put(index);
  const perByte = (bytes: number): number => Math.round((10 * bytes) / puts / valueBytes) / 10;
  const copied = perByte(counted.copied - before.copied);
  const taken = perByte(counted.taken - before.taken);
  isWithin &&= copied <= mostCopied && taken <= mostTaken;
  process.stdout.write(
    `${valueBytes} bytes, ${durable ? "durable" : "in memory"}: each copied ${copied} times (at most ${mostCopied}; ` +
      `goal: ${showGoal(copyGoals[durable ? "durable" : "volatile"], copied)}), memory for ${taken} (at most ${mostTaken})\n`,
  );
  for (const [place, bytes] of [...(counted.places ?? [])].sort(([, one], [, other]) => other - one).slice(0, listed)) {
    process.stdout.write(`  ${perByte(bytes).toFixed(1)} ${place}\n`);
  }
  counted.places = undefined;
  rmSync(folder, { recursive: true });
}
// The connections between the nodes would keep the process alive.
process.exit(isWithin ? 0 : 1);
