/**
 * A role with a bug: the production code with a small change to its input or output.
 */
import { newOutput, type Address, type Output, type RoleMachine, type RoleStatus } from "@synod/protocol";

/** A change to a role until its next restart. The memory of the change is lost with that of the role. */
export interface Patch<Message, Entry, Delivery> {
  /**
   * Receives a message before the role does. It passes the message on with `step`: unchanged, changed, several times,
   * from another sender, or never. Its own output is added to that of the role.
   */
  readonly step?: (
    from: Address,
    message: Message,
    step: (from: Address, message: Message) => void,
    out: Output<Message, Entry, Delivery>,
  ) => void;
  /** Sees that time passes, before the role does. */
  readonly tick?: () => void;
  /** Receives the number of ticks that the role has slept through, and passes it on with `pass`, or not. */
  readonly pass?: (ticks: number, pass: (ticks: number) => void) => void;
  /** Changes the output of one step, tick or flush of the role. */
  readonly output?: (out: Output<Message, Entry, Delivery>) => void;
  /** Whether a role gets a stored entry back after a restart; by default it gets all entries. */
  readonly restores?: (entry: Entry) => boolean;
  /** The fields of the role's status that the change overrides. */
  readonly status?: () => RoleStatus;
}

/** Creates the change for one start of a role. `status` returns the role's status. */
export type NewPatch<Message, Entry, Delivery> = (status: () => RoleStatus) => Patch<Message, Entry, Delivery>;

export class PatchedRole<Message, Entry extends Message, Delivery> implements RoleMachine<Message, Entry, Delivery> {
  readonly #role: RoleMachine<Message, Entry, Delivery>;
  readonly #patch: Patch<Message, Entry, Delivery>;
  readonly #inner = newOutput<Message, Entry, Delivery>();

  constructor(role: RoleMachine<Message, Entry, Delivery>, patch: NewPatch<Message, Entry, Delivery>) {
    this.#role = role;
    this.#patch = patch(() => role.status());
  }

  step(from: Address, message: Message, out: Output<Message, Entry, Delivery>): void {
    const { step } = this.#patch;
    if (step === undefined) this.#act(out, (inner) => this.#role.step(from, message, inner));
    else {
      step(from, message, (by, given) => this.#act(out, (inner) => this.#role.step(by, given, inner)), out);
    }
  }

  tick(out: Output<Message, Entry, Delivery>): void {
    this.#patch.tick?.();
    this.#act(out, (inner) => this.#role.tick(inner));
  }

  get quietTicks(): number {
    return this.#role.quietTicks ?? 0;
  }

  pass(ticks: number): void {
    for (let count = 0; count < ticks; count++) this.#patch.tick?.();
    const pass = (passed: number): void => this.#role.pass?.(passed);
    if (this.#patch.pass === undefined) pass(ticks);
    else this.#patch.pass(ticks, pass);
  }

  flush(out: Output<Message, Entry, Delivery>): void {
    this.#act(out, (inner) => this.#role.flush(inner));
  }

  restore(entry: Entry): void {
    if (this.#patch.restores?.(entry) !== false) this.#role.restore(entry);
  }

  lost(through: number | undefined): boolean {
    return this.#role.lost?.(through) === true;
  }

  get lacks(): boolean {
    return this.#role.lacks === true;
  }

  checkpoint(): readonly Entry[] {
    return this.#role.checkpoint();
  }

  status(): RoleStatus {
    const { status } = this.#patch;
    return status === undefined ? this.#role.status() : { ...this.#role.status(), ...status() };
  }

  /** Runs an action of the role, changes its output, and adds it to the driver's output. */
  #act(out: Output<Message, Entry, Delivery>, action: (inner: Output<Message, Entry, Delivery>) => void): void {
    const inner = this.#inner;
    action(inner);
    this.#patch.output?.(inner);
    out.send.push(...inner.send.splice(0));
    out.persist.push(...inner.persist.splice(0));
    out.sendAfterPersist.push(...inner.sendAfterPersist.splice(0));
    out.deliver.push(...inner.deliver.splice(0));
    out.trimThrough = Math.max(out.trimThrough, inner.trimThrough);
    inner.trimThrough = 0;
  }
}

/** Changes or leaves out the items of an array of an output, in place. */
export function rewrite<Item>(items: Item[], change: (item: Item) => Item | undefined): void {
  const kept = items.flatMap((item) => change(item) ?? []);
  items.splice(0, items.length, ...kept);
}
