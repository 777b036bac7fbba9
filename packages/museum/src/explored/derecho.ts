/**
 * Derecho, small: a view of three members, from the first message that a member has sent until the next view has begun.
 */
import { addressOf, limits, type Address, type Output, type RoleMachine } from "@synod/protocol";
import type { RoleStatus } from "@synod/protocol";
import * as derecho from "@synod/protocol/derecho";
import type { DerechoParts } from "@synod/world/protocols";
import { showValue } from "@synod/stage/internal";
import type { Arrival, HowFar, SmallCluster, Vote } from "./small-cluster.ts";
import { witness } from "./told-entries.ts";

type Message = derecho.Message;
type Entry = derecho.Entry;
type Delivery = derecho.Delivery;

/** Ballot 2 belongs to member 2, and ballot 3 to member 3. */
const usualBallots = 2;

/** How it begins. */
export const derechoCases = {
  message: "member 1 has sent a message, and the others may suspect it and each other at any time",
} as const;

/** How it begins when a known bug needs time, or many steps. */
export const derechoScenes = {
  frozen: "all members hold a message, member 1 has delivered it, and all want to end the view",
  silence: "members 1 and 2 have heard of no other member for a long time",
} as const;

const count = 3;
const members = Array.from({ length: count }, (_, index) => addressOf("learner", index + 1));
const [first = 0, second = 0, third = 0] = members;

/** Member 1 sends a message as soon as it has read its own row. */
const sending: readonly Arrival[] = [
  { kind: "Request", to: first },
  { kind: "Row", to: first, from: first },
];

/** What happens before the exploration begins. */
const openings: Readonly<Record<string, readonly Arrival[]>> = {
  message: sending,
  frozen: [
    ...sending,
    ...[second, third].map((to) => ({ kind: "Multicast", to })),
    ...members.map((from) => ({ kind: "Row", to: first, from })),
    { kind: "tick", to: second },
    ...[first, third].map((to) => ({ kind: "Row", to, from: second })),
  ],
  silence: [first, second].map((to) => ({ kind: "tick", to })),
};

/** These parts are about time, nodes that join, missing values and plain messages, none of which matter here. */
const unused = ["CatchingUp", "Followers", "Stays", "Member.#ticks"];

/** @param replaced parts that are not the real ones */
export function smallDerecho(
  { ballots = usualBallots, slots, crashes = false }: HowFar = {},
  replaced: Partial<DerechoParts> = {},
  begins = "message",
): SmallCluster<Message, Entry, Delivery> {
  if (slots !== undefined) throw new RangeError("derecho has a single message here, and no further slots");
  const isSilent = begins === "silence";
  const configuration = derecho.configurationOf(count, {
    // A turn contains one request.
    limits: { ...limits, windowSlots: 1, queueBytes: 1, batchBytes: 1 },
    // Members repeat nothing, because each message may arrive at any time. Usually, they suspect each other at once.
    timing: { heartbeatTicks: 1, electionTicks: isSilent ? 6 : 0, retryTicks: Infinity, catchUpTicks: Infinity },
  });
  const newMember = replaced.member ?? ((member) => member);
  return {
    protocol: "derecho",
    layout: derecho.layout,
    bounds: { members: count, messages: 1, views: 2, ballots },
    roles: members.map((address, index) => {
      const node = index + 1;
      return {
        address,
        create: () =>
          new WaitingMember(newMember(new derecho.Member(configuration, node, () => 0), configuration, node)),
        ...{ part: "acts" as const, hasTimers: !isSilent && address !== first },
      };
    }),
    requests: [],
    earlierRequests: [
      {
        ...{ from: addressOf("client", 1), to: first },
        message: { kind: "Request", sequence: 1, command: Uint8Array.of("A".charCodeAt(0)) },
      },
    ],
    opening: openings[begins] ?? [],
    crashes,
    allows: (message) => message.kind !== "Row" || message.promised <= (message.view === 1 ? ballots : 0),
    isLost: ({ message }) => message.kind === "Row" && (message.view > 1 || message.held + message.promised === 0),
    // Without these times, all members always suspect each other.
    unused: isSilent ? unused : [...unused, "Attendance"],
    votesIn: ({ to, message }) => (to === witness ? deliveriesIn(message) : endIn(message)),
    showSlot: (slot) => (slot === 0 ? " for the next view" : ` in slot ${slot}`),
    learnedIn: () => undefined,
    quorums: { acceptors: count, phase1: count, phase2: count },
    alike: [],
  };
}

/** What a member delivers or reports is final, so it counts like a value for which all have voted. */
function final(slot: number, value: string): readonly Vote[] {
  return members.map((acceptor) => ({ acceptor, slot, ballot: 0, value }));
}

/** The messages that a member has delivered. */
function deliveriesIn(message: Message): readonly Vote[] {
  if (message.kind !== "Held") return [];
  return message.values.flatMap(({ value }, index) => final(message.from + index, showValue(value)));
}

/** The next view, as a member reports it. If it begins before the message, the message is lost. */
function endIn(message: Message): readonly Vote[] {
  if (message.kind !== "View") return [];
  const { after, members: next } = message;
  return [
    ...final(0, `${next.map(({ node }) => node).join("+")} after slot ${after}`),
    ...(after === 0 ? final(1, "none, because the view ended before") : []),
  ];
}

/** More ticks than any member waits. */
const longestWait = 64;

/** A member for which each tick is so long that it tries to end the view. It also reports what it delivers. */
class WaitingMember implements RoleMachine<Message, Entry, Delivery> {
  readonly #member: RoleMachine<Message, Entry, Delivery>;

  constructor(member: RoleMachine<Message, Entry, Delivery>) {
    this.#member = member;
  }

  step(from: Address, message: Message, out: Output<Message, Entry, Delivery>): void {
    this.#member.step(from, message, out);
  }

  tick(out: Output<Message, Entry, Delivery>): void {
    const isEnding = (entry: Entry): boolean => entry.kind === "Row" && entry.promised > 0;
    for (let ticks = 0; ticks < longestWait && !out.persist.some(isEnding); ticks++) this.#member.tick(out);
  }

  flush(out: Output<Message, Entry, Delivery>): void {
    this.#member.flush(out);
    for (const delivery of out.deliver) {
      if (delivery.kind !== "chosen") continue;
      const { slot, value } = delivery;
      out.send.push({ to: witness, message: { kind: "Held", from: slot, values: [{ value }] } });
    }
  }

  restore(entry: Entry): void {
    this.#member.restore(entry);
  }

  checkpoint(): readonly Entry[] {
    return this.#member.checkpoint();
  }

  status(): RoleStatus {
    return this.#member.status();
  }
}
