/** Bugs of watches: where they begin, and what they miss when they begin again. */
import { ChangesMissed, answerTo, nextOf } from "@synod/calls/internal";
import { encodeWhere, readRevision, watch } from "@synod/client/internal/routines";
import type { StateMachine } from "@synod/replica/internal";
import { encodeRetain } from "@synod/store/internal";
import { ByteReader, ByteWriter } from "@synod/wire";
import type { Exhibit } from "../exhibit.ts";
import { multiWith } from "../parts/multi.ts";

const options: Exhibit["options"] = { locksAndWatches: true, nodes: 3, seconds: 2, faults: ["departure", "node-kill"] };

type Watch = typeof watch;

const begunAfterReading: Exhibit = {
  name: "watch-begun-after-reading",
  title: "A client reads the keys, then asks for the current revision, and watches from this revision",
  story:
    "A watch reports later changes, so a client that needs all data reads the keys first. A write between the read " +
    "and the start of the watch is in neither of them. etcd's documentation was changed to tell users to start the " +
    "watch at the index that the read returned.",
  source: "etcd-io/etcd pull request 2037 (2015)",
  simulation: multiWith({
    *watch(...[session, prefix, given]: Parameters<Watch>) {
      if (given?.from !== undefined) return yield* watch(session, prefix, given);
      const reading = watch(session, prefix, given);
      for (let isRead = false; !isRead;) {
        const told = yield* nextOf(reading);
        if (told === undefined) return;
        yield told;
        // All present values except the last one arrive with revision 0.
        isRead = told.revision > 0;
      }
      const from = yield* answerTo<number>((resolve, reject) =>
        session.submitQuery(encodeWhere, readRevision, resolve, reject, { deadlineMs: Infinity }),
      );
      yield* watch(session, prefix, { ...given, from });
    },
  }),
};

/** A store that soon forgets the changes that a client has missed. */
function withShortHistory(store: StateMachine): StateMachine {
  const command = new ByteWriter();
  encodeRetain(command, { changes: 4, sizeBytes: 1 << 20, seconds: 0 });
  store.apply(new ByteReader(command.view()), new ByteWriter(), 0);
  return store;
}

const gonePassedOver: Exhibit = {
  name: "watch-forgets-the-gone",
  title: "A client that has missed changes reads the keys again, but keeps keys that no longer exist",
  story:
    "When a watch had ended, informers of Kubernetes read all objects again and reported the deleted ones. But they " +
    "forgot a deleted object if the news of its creation was still waiting in a queue, and controllers kept this " +
    "object for ever. A client must compare everything that it was told with the current data. This client compares " +
    "nothing.",
  source: "kubernetes/kubernetes issue 115658 (2023)",
  simulation: multiWith({
    machine: withShortHistory,
    *watch(...[session, prefix, given]: Parameters<Watch>) {
      let from = given?.from;
      let isAnew = from === undefined;
      for (;;) {
        try {
          const watching = watch(session, prefix, { ...given, from: isAnew ? undefined : from });
          isAnew = false;
          for (;;) {
            const told = yield* nextOf(watching);
            if (told === undefined) return;
            // Present values have the revision at which the reading began.
            from = Math.max(told.revision, from ?? 0);
            yield { ...told, revision: from };
          }
        } catch (failure) {
          if (!(failure instanceof ChangesMissed)) throw failure;
          isAnew = true;
        }
      }
    },
  }),
  options,
};

const goesOnBehind: Exhibit = {
  name: "watch-goes-on-behind",
  title: "A client that reconnects watches from after the last revision that it received",
  story:
    "Several keys can change in one revision, and the client receives these changes one after the other. python-etcd3 " +
    "could not continue in the middle of a revision: a client that stopped after the first change and continued after " +
    "this revision missed the other ones. The client must start at the same revision and receive the first change " +
    "again.",
  source: "kragniz/python-etcd3 issue 729 (2019)",
  simulation: multiWith({
    watch: (session, prefix, given) =>
      watch(session, prefix, { ...given, from: given?.from === undefined ? undefined : given.from + 1 }),
  }),
  options,
};

export const watchExhibits: readonly Exhibit[] = [begunAfterReading, gonePassedOver, goesOnBehind];
