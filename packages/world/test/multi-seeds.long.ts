/**
 * The protocol that most users run gets more seeds than the others. In a file of its own they keep one core busy while the
 * other core runs the other protocols.
 */
import { Acceptor, Proposer, type Message, type Output } from "@synod/protocol/multi";
import { expect, test } from "vitest";
import { newMultiProtocol } from "../src/protocols/multi/multi.ts";
import { simulationOf } from "../src/simulate.ts";
import { runSeeds } from "./seeds.ts";
import { separateNodes } from "./separate-nodes.ts";

/** Common enough for so few seeds. The rarest ones of the protocol's `situations` take more seeds. */
const situations: readonly string[] = [
  ...["leader-changes", "log-catch-ups", "repairs", "trims", "reads", "restarts", "memberships-chosen"],
  ...["old-leaders-refused", "leaders-again", "sessions-forgotten", "calls-at-once", "locks-lost", "changes-told"],
  ...["transfer-leader-done", "replace-node-done", "members-behind-at-a-change", "members-unknown", "lost-names"],
  ...["full-windows", "no-quorum", "overloads", "promise-pages", "reads-confirmed", "redirects", "repeated-requests"],
  ...["slots-finished", "snapshots-restored", "snapshots-taken", "states-compared", "torn-tails", "votes-let-go"],
];

/** For slow and busy machines. */
const timeout = 900_000;

test("100 seeds of multi break no rule, and reach all expected situations", { timeout }, () => {
  runSeeds("multi", 100, situations);
});

test(
  "20 further seeds of separate nodes, with a thrifty leader and reads at followers, break no rule",
  { timeout },
  () => {
    const thrifty = simulationOf(newMultiProtocol(separateNodes));
    for (let seed = 101; seed <= 120; seed++) expect(thrifty.run({ seed }).violation, `seed ${seed}`).toBeUndefined();
  },
);

test("the checkers find an acceptor that passes on the read index of a replaced leader", { timeout }, () => {
  class Careless extends Acceptor {
    override step(from: number, message: Message, out: Output): void {
      const { ballot = 0, chosenThrough = 0 } = this.status();
      if (message.kind !== "ReadIndex" || message.ballot >= ballot) return super.step(from, message, out);
      const sent = out.send.length;
      super.step(from, { ...message, ballot, commitPoint: Math.min(message.commitPoint, chosenThrough) }, out);
      for (const envelope of out.send.splice(sent))
        out.send.push(envelope.message.kind === "ReadIndex" ? { ...envelope, message } : envelope);
    }
  }
  const careless = simulationOf(newMultiProtocol({ ...separateNodes, acceptor: (...given) => new Careless(...given) }));
  const trigger = { reached: "reads-confirmed", after: 1000, part: "leader" } as const;
  const late = { name: "late-frames", microseconds: 1_500_000, nodes: [], amount: 0, trigger };
  const schedule = [0, 1, 2].map((index) => ({ ...late, index, at: index * late.microseconds }));
  // About one seed in four shows it. A fixed seed would get another run from each change of the protocol.
  let violation;
  for (let seed = 1; seed <= 60 && violation === undefined; seed++)
    ({ violation } = careless.run({ seed, nodes: 3, seconds: 5, schedule }));
  expect(violation?.message).toMatch(/confirms ballot \d+ after it has promised/);
});

test("the checkers find a read index that lacks the last committed slot", { timeout }, () => {
  class Hasty extends Proposer {
    override flush(out: Output): void {
      super.flush(out);
      for (const { message } of out.send)
        if (message.kind === "ReadIndex") Object.assign(message, { commitPoint: Math.max(0, message.commitPoint - 1) });
    }
  }
  const hasty = newMultiProtocol({
    ...separateNodes,
    configuration: (usual) => ({ ...usual, isThrifty: true, learning: "distinguished" }),
    proposer: (configuration, node, random, clock) => new Hasty(configuration, node, random, { clock }),
  });
  let violation;
  for (let seed = 1; seed <= 10 && violation === undefined; seed++) ({ violation } = simulationOf(hasty).run({ seed }));
  expect(violation?.message).toMatch(/was chosen when the read arrived/);
});
