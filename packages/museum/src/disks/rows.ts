/** Exhibits: the stored rows of machines claim more than they have. */
import { positionBytes } from "@synod/rows/internal";
import { DiskRows, newHostedProtocol } from "@synod/world/internal/protocols";
import type { Exhibit } from "../exhibit.ts";
import { changed } from "../parts/changed.ts";

const slotWithoutItsRows: Exhibit = {
  name: "slot-without-its-rows",
  title: "A node stores how far its rows are, before it stores the rows",
  story:
    "Beside its rows, a node stores how much of the log they contain, and skips that much when it replays the log. This " +
    "node writes that number at once, and keeps the rows back for the next write or sync. After a crash in between, it " +
    "skips writes that it does not have, and they are missing for ever. The rows and their place in the log must be " +
    "stored together, or not at all.",
  source: "etcd 2022, v3.5 data inconsistency postmortem: the consistent index was not saved atomically with the data",
  simulation: changed(newHostedProtocol, {
    rowStore: (options) =>
      new (class extends DiskRows {
        #kept: readonly Uint8Array[] = [];

        override sync(done: (failure?: Error) => void): void {
          this.commit([], (failure) => (failure === undefined ? super.sync(done) : done(failure)));
        }

        protected override write(blocks: readonly Uint8Array[]): void {
          const written = [...this.#kept, ...blocks.map((block) => block.subarray(0, positionBytes))];
          if (written.length > 0) super.write(written);
          this.#kept = blocks;
        }
      })(options),
  }),
};

const logShortenedBeforeRows: Exhibit = {
  name: "log-shortened-before-rows",
  title: "A node shortens its log before the rows that replace it are synced",
  story:
    "Rows are committed without a sync, because the log can repeat their writes. A snapshot names only how far the rows " +
    "are, and then the log before it is removed. This node does not wait for a sync of the rows first. After a power " +
    "failure, its rows are older than its snapshot, and the log between the two is gone. If that strikes all nodes, " +
    "acknowledged writes are lost.",
  source: "Mohan et al. 1992, ARIES, §5.4: the log is needed from the oldest change that is not on the disk",
  simulation: changed(newHostedProtocol, {
    rowStore: (options) =>
      new (class extends DiskRows {
        override sync(done: (failure?: Error) => void): void {
          done();
        }
      })(options),
  }),
};

export const rowExhibits: readonly Exhibit[] = [slotWithoutItsRows, logShortenedBeforeRows];
