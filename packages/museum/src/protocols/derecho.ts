/** Exhibits: members that deliver too early, or end a view in different ways. */
import { addressOf, nodeOf, type Address } from "@synod/protocol";
import type * as derecho from "@synod/protocol/internal/derecho";
import { rewrite } from "@synod/stage/internal";
import type { Exhibit } from "../exhibit.ts";
import { derechoWithMember } from "../parts/derecho.ts";

const deliveredEarly: Exhibit = {
  name: "delivered-before-all-hold",
  title: "A member delivers messages that it has itself, without checking whether the other members have them",
  story:
    "The order of the messages is known as soon as they arrive, because members take turns. But if one member has " +
    "delivered a message that others lack, and this member and the sender fail, the message is lost. A member may " +
    "deliver only the messages that all members have reported in their rows.",
  source: "Derecho-Project/derecho, derecho_sst.hpp: messages are delivered once all members have received them",
  simulation: derechoWithMember((status) => ({
    step(from, message, step) {
      const held = Number(status().held);
      step(from, message.kind === "Row" ? { ...message, held: Math.max(message.held, held) } : message);
    },
  })),
};

const earlyRow: Exhibit = {
  name: "held-before-it-is-logged",
  title: "A member reports that it has a message while its log is still being synced",
  story:
    "The message is in memory and on its way to the disk, and the member increases its counter at once, so that the " +
    "others need not wait. They deliver the message, and the client gets its answer. If all members lose power now, " +
    "the message is only on the sender's disk.",
  source:
    "Derecho-Project/derecho, derecho_sst.hpp: what a member has on its disk is a column of its own, persisted_num",
  simulation: derechoWithMember(() => ({
    output(out) {
      const rows = out.sendAfterPersist.filter(({ message }) => message.kind === "Row");
      const others = out.sendAfterPersist.filter(({ message }) => message.kind !== "Row");
      out.sendAfterPersist.splice(0, Infinity, ...others);
      out.send.push(...rows);
    },
  })),
};

const ownEnd: Exhibit = {
  name: "ragged-end-cut-by-each",
  title: "When a view ends, each member keeps the messages that it has itself",
  story:
    "A failing sender has sent its last messages to some members and not to others. All members agree on the next " +
    "view, but each continues from its own position. A member that has more messages has delivered some that the " +
    "others never will, and all later slots differ. The members must also agree on the last message of the old view.",
  source:
    "Derecho-Project/derecho, derecho_sst.hpp: global_min, how many messages of each sender all accept in a view change",
  simulation: derechoWithMember((status) => ({
    step(from, message, step) {
      const through = Number(status().held);
      step(from, message.kind === "Row" && message.accepted > 0 ? { ...message, through } : message);
    },
  })),
};

const tornRow: Exhibit = {
  name: "row-seen-half-written",
  title: "A member reads a row while its owner is writing it, and sees the ballot without the end of the view",
  story:
    "A member reads the memory of another member at any moment, so it can see a partial change. The owner must write " +
    "related values in an order that is correct at each moment: first the end of the view, then the ballot that makes " +
    "it valid. In the opposite order, a reader accepts an end that nobody has proposed.",
  source:
    "Derecho-Project/derecho, derecho_sst.hpp: that a member has frozen must be written after what it has received",
  simulation: derechoWithMember(() => {
    /** The view and the accepted ballot in the last row of each member. */
    const seen = new Map<Address, Pick<derecho.Row, "view" | "accepted">>();
    return {
      step(from, message, step) {
        if (message.kind !== "Row") return step(from, message);
        const before = seen.get(from);
        const { view, accepted } = message;
        seen.set(from, { view, accepted });
        const isNew = accepted > (before?.view === view ? before.accepted : 0);
        step(from, isNew ? { ...message, through: 0 } : message);
      },
    };
  }),
};

/** After so long a member that wrote nothing counts as gone, in ticks. */
const goneTicks = 25;

const smallView: Exhibit = {
  name: "view-without-majority",
  title: "Members that hear no others continue as a view of their own, however few they are",
  story:
    "If a silent member counts as failed, the remaining ones seem to need nobody's consent. In a partition, both " +
    "sides think so of each other: two views continue in parallel, and both answer clients. Only a majority of the " +
    "old view may decide on the next one.",
  source:
    "Derecho-Project/derecho, view_manager.cpp: a member that is not with the majority of its view must shut down",
  simulation: derechoWithMember((_status, { nodes }, node) => {
    const silentTicks = new Map<number, number>();
    const isGone = (other: number): boolean => other !== node && (silentTicks.get(other) ?? 0) > goneTicks;
    const areThere = (places: readonly derecho.Place[]): readonly derecho.Place[] =>
      places.filter((place) => !isGone(place.node));
    const without = (message: derecho.Message): derecho.Message =>
      message.kind === "Row" ? { ...message, next: areThere(message.next) } : message;
    return {
      tick() {
        for (const other of nodes) silentTicks.set(other, (silentTicks.get(other) ?? 0) + 1);
      },
      step(from, message, step) {
        silentTicks.set(nodeOf(from), 0);
        step(from, message);
        if (message.kind !== "Row" || nodeOf(from) !== node || message.promised === 0) return;
        for (const other of nodes) if (isGone(other)) step(addressOf("learner", other), { ...message, held: 0 });
      },
      output(out) {
        rewrite(out.sendAfterPersist, ({ to, message }) => ({ to, message: without(message) }));
      },
    };
  }),
};

export const derechoExhibits: readonly Exhibit[] = [deliveredEarly, earlyRow, ownEnd, tornRow, smallView];
