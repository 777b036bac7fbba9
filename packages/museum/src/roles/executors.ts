/**
 * Exhibits: an executor runs ahead of the log, and what it has done counts too early, or on another state.
 */
import { Dispatcher, type ExecutorLink, batchKind, keySpace } from "@synod/executor/internal";
import { StoreWithMachines } from "@synod/node-state/internal";
import type { Row, RowView } from "@synod/rows/internal";
import { ByteReader, type ByteWriter } from "@synod/wire";
import { DiskRows, newHostedProtocol } from "@synod/world/internal/protocols";
import type { Exhibit } from "../exhibit.ts";
import { changed } from "../parts/changed.ts";

const answerBeforeItsWrites: Exhibit = {
  name: "answer-before-its-writes",
  title: "A query is answered at once, although the writes that it has seen are not chosen yet",
  story:
    "An executor runs one command after the other without waiting for the log. The replies to commands travel in its " +
    "batch, so they wait for the log by themselves. But a query writes nothing, so this node sends its answer at once. " +
    "If the leader changes now, the batch is lost, and a client has seen a state that never existed. An answer must " +
    "wait for all that it has seen, and not only for what it has written.",
  source: "Nightingale et al. 2006, Rethink the Sync, §2; the output gates of Cloudflare's Durable Objects (2021)",
  simulation: changed(newHostedProtocol, {
    dispatcher(options) {
      const run: ExecutorLink["run"] = (turn, done) =>
        options.executor.run(turn, (outcome) => {
          if ("reason" in outcome) return done(outcome);
          for (const { client, reply } of outcome.answers) options.respond(client, reply);
          done({ ...outcome, answers: [] });
        });
      return new Dispatcher({ ...options, executor: { code: options.executor.code, run } });
    },
  }),
};

const twoExecutorsInCharge: Exhibit = {
  name: "two-executors-in-charge",
  title: "A new leader's executor takes the claim of an earlier one for its own",
  story:
    "An executor proposes a claim for the next epoch, and is in charge when the log has it. It recognises its claim by a " +
    "random number. Here each node counts from 1 instead, so a new leader's executor goes on in the epoch of the old " +
    "one, whose batches may still be under way. Replicas cannot tell the batches of the two apart, and apply writes to " +
    "another state than the one from which they were computed. Each executor needs an epoch that none has had before.",
  source: "Junqueira, Reed and Serafini 2011, Zab, §III (primary integrity); Burrows 2006, Chubby, §2.4 (sequencers)",
  simulation: changed(newHostedProtocol, {
    dispatcher(options) {
      let claims = 0;
      return new Dispatcher({ ...options, random: () => claims++ / 2 ** 52 });
    },
  }),
};

const batchAfterAGap: Exhibit = {
  name: "batch-after-a-gap",
  title: "Replicas apply a batch of writes although the one before it is missing",
  story:
    "An executor proposes several batches at a time, and each changes the state that the one before has left. Paxos " +
    "chooses each slot by itself: an earlier batch may be dropped by a full queue, or lose its slot to a no-op, while a " +
    "later one is chosen. These replicas refuse only batches that they have had. So they apply writes to objects that " +
    "were never created, and lose commands. This is why ZooKeeper does not use plain Paxos.",
  source: "Junqueira, Reed and Serafini 2011, Zab, §I and Figure 1 (primary order)",
  simulation: changed(newHostedProtocol, {
    newMachine: (store, host) =>
      new (class extends StoreWithMachines {
        override apply(command: ByteReader, reply: ByteWriter, slot?: number): void {
          const { data } = this;
          const part = new ByteReader(command.source, command.offset, command.endOffset);
          if (part.u8("kind") === batchKind.part && part.integer("epoch") === data?.epoch)
            data.parts = Math.max(data.parts, part.integer("number") - 1);
          super.apply(command, reply, slot);
        }
      })(store, host),
  }),
};

const migratedTwice: Exhibit = {
  name: "migrated-twice",
  title: "Replicas store the migrated state of a machine, but keep the number of its first version",
  story:
    "The executor that has migrated a machine knows the new version, so all is well as long as it stays in charge. But " +
    "the next executor loads the machine from its replica, finds the old number, and migrates the new state once more. " +
    "A migration that converts prices to cents then multiplies them by ten thousand. The version must change together " +
    "with the state, so that each version begins once.",
  source: "Rae et al. 2013, Online, Asynchronous Schema Change in F1, §2: the schema is stored with the data",
  simulation: changed(newHostedProtocol, {
    rowStore: (options) =>
      new (class extends DiskRows {
        override view(): RowView {
          const view = super.view();
          // The head of a journal begins with the version.
          const ofFirstVersion = (head: Row): Row => ({ ...head, value: `\x01${head.value.slice(1)}` });
          return {
            ...view,
            range: (from, ...rest) =>
              view.range(from, ...rest).map((row) => (from === keySpace.head ? ofFirstVersion(row) : row)),
          };
        }
      })(options),
  }),
  violation: /^versions:/,
};

export const executorExhibits: readonly Exhibit[] = [
  answerBeforeItsWrites,
  twoExecutorsInCharge,
  batchAfterAGap,
  migratedTwice,
];
