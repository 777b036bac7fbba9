/** Explains the messages and entries of atomic multicast to the checkers. */
import { nodeOf, roleOf, showAddress, type Address } from "@synod/protocol";
import type * as derecho from "@synod/protocol/derecho";
import type { RoleRecovered } from "@synod/driver/internal";
import type { PlainMessagesChecker } from "../../check/plain-messages.ts";
import type { ViewsChecker } from "../../check/views.ts";
import type { Watcher } from "../../protocol.ts";
import type { Tally } from "../../base/tally.ts";
import { holdsEach } from "../stores/catch-up-watch.ts";
import { Lives } from "../stores/lives.ts";
import type { ReplicaCheckers } from "../stores/replica-checkers.ts";

export interface DerechoWatcherOptions {
  readonly checkers: ReplicaCheckers<ViewsChecker>;
  readonly plain: PlainMessagesChecker;
  readonly reached: Tally;
  /** The slot of the newest snapshot that would remain on the disk of a node after a power failure now. */
  readonly survivingSnapshot: (node: number) => number;
}

/** Messages that show by themselves that a situation was reached. */
const counted: Partial<Record<derecho.Message["kind"], string>> = {
  Redirect: "redirects",
  Overloaded: "overloads",
  NoQuorum: "no-quorum",
  Join: "joins-asked",
  FetchSnapshot: "snapshot-fetches",
  SnapshotPart: "snapshot-parts",
};

export class DerechoWatcher implements Watcher<derecho.Message, derecho.Entry, derecho.Delivery> {
  readonly #options: DerechoWatcherOptions;
  readonly #lives: Lives<never>;
  /** The last message. If it goes to several receivers, it is examined only once. */
  #seen: derecho.Message | undefined;

  constructor(options: DerechoWatcherOptions) {
    this.#options = options;
    this.#lives = new Lives({ ...options, count: (name) => options.reached.count(name) });
  }

  begins(address: Address, life: number): void {
    this.#lives.begins(address, life);
  }

  recovered(): void {}

  began(address: Address, recovered: RoleRecovered): void {
    this.#lives.began(address, recovered);
  }

  sent(from: Address, to: Address, message: derecho.Message): void {
    if (message === this.#seen) return;
    this.#seen = message;
    const { checkers, plain, reached } = this.#options;
    const name = counted[message.kind];
    if (name !== undefined) reached.count(name);
    if (roleOf(from) === "client") {
      if (message.kind === "Request") checkers.asked.asks(message.command);
      if (message.kind !== "Publish") return;
      checkers.asked.asks(message.value);
      return plain.asks(nodeOf(from), message);
    }
    switch (message.kind) {
      case "Multicast":
        reached.count("nulls", message.values.filter(({ value }) => value.length === 0).length);
        return checkers.consensus.sends(nodeOf(from), message);
      case "View":
        return checkers.consensus.tells(nodeOf(from), message);
      case "Chosen":
        if (message.values.length > 0) reached.count("log-catch-ups");
        return this.#tells(from, message);
      case "Published":
        return plain.tellsHeld(nodeOf(to), message.sequence);
      case "Delivered":
        return plain.tells(showAddress(from), message);
      case "Response":
        return checkers.responds(nodeOf(from), message.reply);
      default:
        return;
    }
  }

  durable(address: Address, entry: derecho.Entry): void {
    const { checkers, reached, survivingSnapshot } = this.#options;
    const { consensus, snapshots } = checkers;
    const node = nodeOf(address);
    switch (entry.kind) {
      case "Held":
        consensus.keeps(node, entry.from, entry.values);
        return holdsEach(snapshots, node, entry);
      case "Row":
        return consensus.accepts(node, entry);
      case "Trim":
        reached.count("trims");
        snapshots.saysDurable(node, entry.slot, () => survivingSnapshot(node));
        return snapshots.trims(node, entry.slot);
      case "View":
        if (entry.number === 0) snapshots.beginsAnew(node);
        return consensus.enters(node, entry);
    }
  }

  failed(_endpoint: Address, reason: string): void {
    this.#options.reached.count(`storage-${reason}`);
  }

  poweredOff(): void {
    this.#options.reached.count("power-failures");
  }

  delivered(address: Address, delivery: derecho.Delivery): void {
    if (delivery.kind !== "chosen") return;
    const { checkers } = this.#options;
    checkers.delivery.delivers(nodeOf(address), delivery.slot);
    checkers.consensus.delivers(showAddress(address), delivery.slot, delivery.value);
    checkers.advance();
    this.#options.plain.advance();
  }

  #tells(from: Address, { from: first, values }: Extract<derecho.Message, { readonly kind: "Chosen" }>): void {
    for (const [index, { value }] of values.entries()) {
      this.#options.checkers.consensus.repeats(`an answer of ${showAddress(from)}`, first + index, value);
    }
  }
}
