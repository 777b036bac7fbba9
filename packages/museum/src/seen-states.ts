/** Reconstructs the states of roles during a run from their messages and the ends of their processes. */
import { voteKindOf, type Seen, type Shown, type TracedMessage } from "@synod/stage/internal";
import type { Lived } from "@synod/world/internal";

interface Snapshot {
  readonly at: number;
  readonly seen: Seen;
}

const unseen: Seen = { state: "up", status: {}, isLying: false, disk: [], learned: [] };

/** The largest number of changes that are remembered for a role. In a long run, the first ones are forgotten. */
const mostKept = 10_000;

export class SeenStates {
  readonly #voteKind: string;
  readonly #roles = new Map<string, Snapshot[]>();
  /** Values as leaders proposed them: an Accepted may name only its slot. */
  readonly #proposed = new Map<string, Shown>();

  constructor(protocol: string) {
    this.#voteKind = voteKindOf(protocol);
  }

  readonly take = ({ at, from, kind, ballot = 0, slot, value, digest }: TracedMessage): void => {
    const isProposer = from.startsWith("proposer");
    const place = `${String(slot ?? 0)} ${String(ballot)}`;
    if (kind === "Accept" && value !== undefined) this.#proposed.set(place, value);
    if (isProposer && kind === "Prepare")
      this.#change(from, at, { status: { state: "preparing", ballot: Number(ballot) } });
    if (isProposer && kind === "Accept")
      this.#change(from, at, { status: { state: "leading", ballot: Number(ballot) } });
    if (!from.startsWith("acceptor")) return;
    if (kind === "Promised") this.#change(from, at, { status: { promised: Number(ballot) } });
    if (kind !== "Accepted" || typeof ballot !== "number") return;
    const accepted = value ?? this.#proposed.get(place) ?? digest ?? "";
    const entry = { kind: this.#voteKind, ballot, slot: slot ?? 0, value: accepted };
    this.#change(from, at, { status: { promised: ballot }, disk: [{ entry, isDurable: true }] });
  };

  readonly lived = (at: number, who: string, what: Lived): void => {
    const state = what === "ends" ? "down" : "up";
    const node = who.split(" ")[1];
    // A process is a node or a role of one.
    const isOf = (role: string): boolean => role === who || (who.startsWith("node ") && role.split(" ")[1] === node);
    for (const role of [...this.#roles.keys()].filter(isOf)) this.#change(role, at, { state });
  };

  at(role: string, time: number): Seen {
    return this.#roles.get(role)?.findLast(({ at }) => at <= time)?.seen ?? unseen;
  }

  #change(role: string, at: number, change: Partial<Seen>): void {
    const known = this.#roles.get(role) ?? [];
    const before = known.at(-1)?.seen ?? unseen;
    known.push({ at, seen: { ...before, ...change } });
    this.#roles.set(role, known.length > mostKept ? known.slice(-mostKept / 2) : known);
  }
}
