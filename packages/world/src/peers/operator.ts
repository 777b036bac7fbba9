/** Starts and stops machines, and knows which list and name each should have. */
import { nameOf } from "./machine.ts";
import type { TimedPeers } from "./timed-peers.ts";

export class Operator {
  /** The list that all peers should have in the end. */
  list: readonly number[];
  readonly peers: TimedPeers;
  readonly #names = new Map<number, string>();
  /** The highest machine that has been in the list. */
  #used: number;

  constructor(peers: TimedPeers, count: number) {
    this.peers = peers;
    this.list = peers.world.numbers.slice(0, count);
    this.#used = count;
  }

  /** Puts an unused machine into the list, if there is one. */
  add(name?: string): boolean {
    if (this.#used === this.peers.world.machines.length) return false;
    this.list = [...this.list, ++this.#used];
    if (name !== undefined) this.#names.set(this.#used, name);
    return true;
  }

  remove(machine: number): void {
    this.list = this.list.filter((each) => each !== machine);
  }

  nameOf(machine: number): string {
    return this.#names.get(machine) ?? nameOf(machine);
  }

  /** Starts or restarts a machine with the present list, or another one. */
  deploy(machine: number, list = this.list): void {
    this.peers.start(machine, { name: this.nameOf(machine), list });
  }

  /** Starts a machine that is down with the list that it had. One that has never run stays down. */
  resume(machine: number): void {
    const { process, list } = this.peers.world.at(machine);
    if (process === undefined && list.length > 0) this.deploy(machine, list);
  }

  /** Every listed machine gets the present list, and runs. */
  finish(): void {
    for (const machine of this.list) {
      const { process, list } = this.peers.world.at(machine);
      if (process === undefined || list.join() !== this.list.join()) this.deploy(machine);
    }
  }
}
