/** The events of one revision, for all watches that get the same changes. Each form of them is encoded once. */
import { WatchResponse } from "../messages/watch.ts";
import { encode } from "../protobuf/encode.ts";
import type { Backing } from "../services/backing.ts";
import type { KeyChange, RevisionChanges } from "../store.ts";
import { encodeChanges, type EventFilter } from "./encode-events.ts";

export class Events implements RevisionChanges {
  readonly revision: number;
  readonly changes: readonly KeyChange[];
  /** By the bits of their filter. They may be dropped at any time. */
  readonly answers: (Buffer | undefined)[] = [];

  constructor(revision: number, changes: readonly KeyChange[]) {
    this.revision = revision;
    this.changes = changes;
  }

  /** The header and then the events of a `WatchResponse`; empty if the filter leaves no event. Its bytes must not change. */
  answer(filter: EventFilter, backing: Backing): Buffer {
    const bits = (filter.hasPuts ? 0 : 4) | (filter.hasDeletes ? 0 : 2) | (this.revision < filter.previousFrom ? 0 : 1);
    return (this.answers[bits] ??= encodeChanges(
      this,
      filter,
      encode(WatchResponse, { header: backing.header(this.revision) }),
    ));
  }
}
