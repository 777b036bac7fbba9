/** Exhibits: a store that is full. */
import { commandKind, newStore } from "@synod/store/internal";
import { newHostedProtocol } from "@synod/world/internal/protocols";
import type { Exhibit } from "../exhibit.ts";
import { changed } from "../parts/changed.ts";

const appendBeyondTheQuota: Exhibit = {
  name: "append-beyond-the-quota",
  title: "A full store refuses to put a value, but lets a value grow",
  story:
    "Each node has all data in memory, so without a quota all nodes would run out of it together. Every command that " +
    "adds data must ask for room, and here one of them does not. All replicas make the same mistake, so they stay " +
    "equal, and every answer is linearizable. Only a checker that counts the bytes itself sees that the store " +
    "outgrows its quota.",
  source: "etcd's documentation, Maintenance: Space quota; Redis marks each command that may add data as denyoom",
  simulation: changed(newHostedProtocol, {
    newFullStore() {
      const store = newStore();
      const apply = store.apply.bind(store);
      store.apply = (command, ...rest) => {
        const quota = store.revisions?.quota;
        if (quota === undefined || command.source[command.offset] !== commandKind.append)
          return apply(command, ...rest);
        const { wish } = quota;
        quota.set({ ...wish, quotaBytes: Infinity });
        apply(command, ...rest);
        quota.set(wish);
      };
      return store;
    },
  }),
};

export const quotaExhibits: readonly Exhibit[] = [appendBeyondTheQuota];
