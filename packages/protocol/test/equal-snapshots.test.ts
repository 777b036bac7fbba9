/** Learners that may lie make snapshots of large values early, and all at the same slots. */
import { expect, test } from "vitest";
import * as byzantine from "../src/byzantine/index.ts";
import * as fastByzantine from "../src/fast-byzantine/index.ts";
import { addressOf, limits, newOutput } from "../src/index.ts";

const digest = (bytes: Uint8Array): Uint8Array => bytes.slice(0, 8);
const large = new Uint8Array(limits.valueBytes);
new DataView(large.buffer).setUint32(0, large.length - 4, true);

test.each([
  ["byzantine", "acceptor", () => new byzantine.Learner(byzantine.configurationOf(4, digest), 3)],
  ["fast-byzantine", "learner", () => new fastByzantine.Learner(fastByzantine.configurationOf(6), 3, digest)],
] as const)("a learner of %s makes the same snapshots wherever it has started", (_, source, newLearner) => {
  for (const start of [0, 70]) {
    const learner = newLearner();
    const out = newOutput<never, never, { readonly kind: "snapshot" }>();
    learner.installed(start, out);
    const slots: number[] = [];
    for (let from = start + 1; from <= 100; from++) {
      const message = { kind: "Chosen", from, values: [{ value: large }], trimmedThrough: 0 } as const;
      for (const node of [1, 2]) learner.step(addressOf(source, node), message, out);
      if (out.deliver.at(-1)?.kind === "snapshot") slots.push(from);
    }
    expect(slots).toEqual([89]);
  }
});
