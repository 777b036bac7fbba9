/**
 * Reconstructs the states of roles during a run from their messages and the lives of their processes. What no message
 * tells, such as whether a proposer still leads, is left out.
 */
import { nodeRoles } from "@synod/protocol/internal";
import { Proposals, voteKindOf, type Seen, type TracedMessage } from "@synod/stage/internal";
import type { Lived } from "@synod/world/internal";

interface Snapshot {
  readonly at: number;
  readonly seen: Seen;
}

const unstarted: Seen = { state: "down", status: {}, isLying: false, disk: [], learned: [] };

export class SeenStates {
  readonly #protocol: string;
  readonly #slots: readonly number[];
  readonly #roles = new Map<string, Snapshot[]>();
  readonly #proposals = new Proposals();

  /** @param slots the slots whose votes are shown */
  constructor(protocol: string, slots: readonly number[]) {
    this.#protocol = protocol;
    this.#slots = slots;
  }

  readonly take = (message: TracedMessage): void => {
    const { from, kind, ballot, slot } = message;
    // In Paxos Commit, each transaction has ballots of its own.
    if (typeof ballot !== "number" || "transaction" in message) return;
    if (from.startsWith("proposer") && /^(Prepare|Accept)$/.test(kind)) this.#raise(message, "ballot", ballot);
    if (from.startsWith("acceptor") && /^(Promised|Accepted)$/.test(kind)) this.#raise(message, "promised", ballot);
    if (typeof slot !== "number" || !this.#slots.includes(slot)) return;
    if (kind === "Accept") this.#proposals.take(message);
    if (kind === "Accepted" && from.startsWith("acceptor")) this.#vote(message, ballot, slot);
  };

  readonly lived = (at: number, who: string, what: Lived): void => {
    // A process has one role, or all roles of its node.
    for (const role of who.startsWith("node ") ? nodeRoles.map((name) => who.replace("node", name)) : [who]) {
      // A proposer that starts again has no ballot yet.
      const forgotten = role.startsWith("proposer") ? { status: {} } : {};
      this.#change(role, at, { ...forgotten, state: what === "ends" ? "down" : "up" });
    }
  };

  at(role: string, time: number): Seen {
    return this.#roles.get(role)?.findLast(({ at }) => at <= time)?.seen ?? unstarted;
  }

  #raise({ from, at }: TracedMessage, name: "ballot" | "promised", ballot: number): void {
    if (ballot > Number(this.at(from, at).status[name] ?? 0)) this.#change(from, at, { status: { [name]: ballot } });
  }

  #vote(message: TracedMessage, ballot: number, slot: number): void {
    // A vote that names a digest may be for another value than the leader has proposed to this acceptor.
    const value = message["value"] ?? ("digest" in message ? undefined : this.#proposals.acceptedIn(message));
    const kind = voteKindOf(this.#protocol);
    const disk = value === undefined ? [] : [{ entry: { kind, ballot, slot, value }, isDurable: true }];
    this.#change(message.from, message.at, { disk });
  }

  #change(role: string, at: number, change: Partial<Seen>): void {
    const known = this.#roles.get(role) ?? [];
    known.push({ at, seen: { ...this.at(role, at), ...change } });
    this.#roles.set(role, known);
  }
}
