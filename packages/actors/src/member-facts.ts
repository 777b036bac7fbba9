/**
 * What the members say about themselves: which store and machines they can run, and which quota they wish. The leader's replica
 * proposes what follows from that, so that it is decided through the log.
 */
import { codeFacts } from "@synod/executor/internal";
import type { Need } from "@synod/machines/internal";
import { StoreWithMachines } from "@synod/node-state/internal";
import type { StateMachine } from "@synod/replica/internal";
import { storeFormat, storeMachine, type KeyValueMachine, type QuotaWish, type Write } from "@synod/store/internal";

export type Facts = Readonly<Record<string, unknown>>;

export interface Limits extends QuotaWish {
  readonly rowLimitBytes?: number | undefined;
}

export class MemberFacts {
  readonly own: Record<string, unknown>;
  /** The facts of each other node that has greeted this one. */
  others: ReadonlyMap<number, Facts> = new Map();
  /** Called when the own facts have changed. */
  changed: (() => void) | undefined;
  #members: readonly number[] = [];
  #machine: StateMachine | undefined;

  readonly #isPeer: boolean;

  /**
   * @param node the number of this node, if the others are in other processes
   * @param isPeer whether a member that has not greeted counts as down
   */
  constructor(wish: Limits | undefined, node?: number, isPeer = false) {
    this.#isPeer = isPeer;
    this.own = { store: `${storeFormat} with journals and guarded revokes`, ...wish, node };
  }

  /** The facts of each member; undefined for one that has not greeted this node. */
  get all(): readonly (Facts | undefined)[] {
    const own = this.own["node"];
    if (own === undefined) return [this.own];
    return this.#members.map((node) =>
      node === own ? this.own : (this.others.get(node) ?? (this.#isPeer ? { node, isDown: true } : undefined)),
    );
  }

  /** The lowest limit of the members that have greeted, because each of them stores all rows. */
  get rowLimitBytes(): number {
    const wishes = [this.own, ...this.all].map((facts) => facts?.["rowLimitBytes"]);
    return Math.min(...wishes.filter((wish): wish is number => typeof wish === "number" && wish >= 0));
  }

  /** The revision of this node's store; 0 if it has none. */
  get revision(): number {
    return this.#machine instanceof StoreWithMachines ? (this.#machine.store.revisions?.current ?? 0) : 0;
  }

  /** The replica of this node runs this machine, and its cluster began with these members. */
  runs(machine: StateMachine, first: readonly number[] | undefined): void {
    this.#machine = machine;
    if (first !== undefined) this.#members = first;
  }

  /** Undefined if the node has no replica, or runs another state machine. */
  get store(): StoreWithMachines | undefined {
    return this.#machine instanceof StoreWithMachines ? this.#machine : undefined;
  }

  /** The next commands that convert this node's store. A program's own module may have made it, with another copy of the class. */
  get migration(): readonly Write[] {
    const machine = this.store?.store ?? this.#machine;
    return (machine?.name === storeMachine ? (machine as Partial<KeyValueMachine>).migration : undefined) ?? [];
  }

  /** This node has the code of these machines. */
  has(code: readonly Need[]): void {
    Object.assign(this.own, codeFacts(code));
    this.changed?.();
  }

  /** The absent mains of `cheap` count too, because they must apply the log when they return. */
  setMembers(nodes: readonly number[], absent: readonly number[] = []): void {
    this.#members = [...nodes, ...absent];
  }
}
