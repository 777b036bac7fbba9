/** Clients that watch keys. After an error, they continue at another node with the next revision, as etcd's clients do. */
import { contains, type Change } from "@synod/world/internal";
import { microseconds } from "../../journal.ts";
import { EtcdClient } from "../client/client.ts";
import { CallFailed } from "../client/connection.ts";
import { progressRequest, watchRequestOf, watchResponseOf, type WatchResponse } from "../client/messages.ts";
import { resultOf } from "../client/results.ts";
import { judgedKeys, type Watch } from "../history.ts";
import { count } from "../recorder.ts";
import type { EtcdContext } from "./context.ts";
import { drawKeys } from "./keys.ts";

const progressMs = 700;
/** How long a stream lasts at most. A long one can outlast a fault, and short ones make a watch resume often. */
export const streamMs = { long: 20_000, short: 500 } as const;

/** Reports each revision to the judge. No client compacts a revision that this watch has not received. */
export async function watchAll(context: EtcdContext): Promise<void> {
  const { recorder, last } = context;
  using client = new EtcdClient(context, "root");
  const watch = { key: "\0", end: "\0", previous: true };
  while (!last.aborted) {
    for await (const { changes, compacted } of responses(
      context,
      client,
      watch,
      recorder.revision + 1,
      streamMs.long,
    )) {
      if (compacted > 0) throw new Error(`revision ${compacted} is compacted, although no client has asked for that`);
      for (const [revision, all] of Map.groupBy(changes, (change) => change.revision)) {
        const judged = all.filter(({ key }) => contains(judgedKeys, key));
        recorder.add({ kind: "revision", who: client.who, ended: microseconds(), revision, changes: judged });
      }
    }
  }
}

/** Watches some keys from now on or from an earlier revision, until a compaction or chance ends the watch. */
export async function watchSome(context: EtcdContext, maxStreamMs: number): Promise<void> {
  const { recorder, randomness, last } = context;
  using client = new EtcdClient(context, "writer");
  const follow = async (watch: Watch, start: number): Promise<void> => {
    let from = start;
    for (let streams = randomness.integer(1, 4); streams > 0 && !last.aborted; streams--) {
      const began = microseconds();
      for await (const { isCreated, compacted, revision, changes } of responses(
        context,
        client,
        watch,
        from,
        maxStreamMs,
      )) {
        const received = { who: client.who, ended: microseconds() };
        if (compacted > 0) return recorder.add({ kind: "cancellation", ...received, from, compacted });
        if (isCreated && from > 0) continue;
        // A response without changes reports progress.
        const through = changes.at(-1)?.revision ?? revision;
        if (isCreated)
          recorder.add({
            kind: "call",
            ...received,
            began,
            request: { kind: "watch" },
            result: { kind: "answered", revision },
          });
        else recorder.add({ kind: "delivery", ...received, watch, from, through, changes });
        from = Math.max(from, through + 1);
      }
    }
  };
  while (!last.aborted) {
    const keys = randomness.chance(0.3) ? judgedKeys : drawKeys(context);
    const watch = {
      ...keys,
      previous: randomness.chance(0.5),
      only: randomness.sample([undefined, undefined, "put", "delete"] as const, 1)[0],
    };
    await follow(
      watch,
      randomness.chance(0.4) ? 0 : Math.max(2, recorder.revision - randomness.integer(-20, randomness.pick([20, 400]))),
    );
  }
}

/** The responses of one stream, with fragments joined. They end with an error that faults explain, or after some time. */
async function* responses(
  context: EtcdContext,
  client: EtcdClient,
  watch: Watch,
  from: number,
  maxStreamMs: number,
): AsyncGenerator<WatchResponse> {
  const { randomness, recorder, last } = context;
  try {
    const { connection, token } = await client.connect();
    const options = { deadlineMs: randomness.integer(200, maxStreamMs), token, needsLeader: randomness.chance(0.7) };
    const stream = connection.stream("etcdserverpb.Watch/Watch", watchRequestOf(watch, from), options);
    const asking = setInterval(() => (last.aborted ? stream.cancel() : stream.send(progressRequest)), progressMs);
    using _ = { [Symbol.dispose]: () => clearInterval(asking) };
    let earlier: readonly Change[] = [];
    for await (const message of stream.answers) {
      const response = watchResponseOf(message);
      if (response.isCancelled && response.compacted === 0) throw refusalOf(response.reason);
      const changes = [...earlier, ...response.changes];
      earlier = response.isFragment ? changes : [];
      if (!response.isFragment) yield { ...response, changes };
    }
  } catch (failure) {
    const result = resultOf(failure);
    if (result.kind === "refused") throw failure;
    count(recorder.tally.errors, `watch: ${result.error}`);
  }
  await client.moveOn();
}

/** A node that cannot check the login gives the error as the reason. */
function refusalOf(reason: string): CallFailed {
  return new CallFailed(0, reason.replace(/^rpc error: code = \w+ desc = /, ""));
}
