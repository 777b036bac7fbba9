/**
 * A role on the stage: its driver, its disk, and whether it is up.
 */
import { Driver, Sealing, type EntryCodec } from "@synod/driver/internal";
import type { Address, Output, RoleMachine, Seals, Signatures } from "@synod/protocol";
import { Disk } from "./simulated/disk.ts";

/** Creates a role and the parts behind it. Data that `create` stores outside the role survives a crash. */
export interface Cast<Message, Entry extends Message, Delivery> {
  readonly create: () => RoleMachine<Message, Entry, Delivery>;
  /** Called after each start, with a function through which the role can act outside its turn. */
  readonly started?: (act: Act<Message, Entry, Delivery>) => void;
  /** Receives the deliveries of the role. */
  readonly deliver?: (delivery: Delivery, out: Output<Message, Entry, Delivery>) => void;
}

export type Act<Message, Entry, Delivery> = (action: (out: Output<Message, Entry, Delivery>) => void) => void;

/** The functions that the stage offers to an actor. */
export interface Surroundings<Message, Entry> {
  /** The node of the role. */
  readonly node: number;
  readonly codec: EntryCodec<Entry>;
  readonly send: (to: Address, message: Message) => void;
  readonly whenSynced: (done: () => void) => void;
  /** Runs an action at the present time, after the actions that were already planned for it. */
  readonly soon: (action: () => void) => void;
  /** Called when a role has stopped for good because a rule was broken. Without it, the error ends the whole play. */
  readonly broken?: ((failure: unknown) => void) | undefined;
  /** For protocols with signatures: the signed parts of messages, and the keys. */
  readonly sealing?: { readonly seals: Seals<Message>; readonly signatures: Signatures } | undefined;
}

/** Whether the role's process runs, has ended, or is paused. */
export type ActorState = "up" | "down" | "paused";

export class Actor<Message, Entry extends Message, Delivery> {
  readonly #cast: Cast<Message, Entry, Delivery>;
  readonly #surroundings: Surroundings<Message, Entry>;
  readonly #disk: Disk;
  #driver: Driver<Message, Entry, Delivery> | undefined;
  #sealing: Sealing<Message> | undefined;
  #role: RoleMachine<Message, Entry, Delivery>;
  /** The messages that arrive while the process is paused; undefined while it runs. */
  #late: (() => void)[] | undefined;

  constructor(cast: Cast<Message, Entry, Delivery>, surroundings: Surroundings<Message, Entry>) {
    this.#cast = cast;
    this.#surroundings = surroundings;
    this.#disk = new Disk((done) => surroundings.whenSynced(() => this.#whenRunning(done)));
    this.#role = cast.create();
    this.#begin();
  }

  get role(): RoleMachine<Message, Entry, Delivery> {
    return this.#role;
  }

  get disk(): Disk {
    return this.#disk;
  }

  get state(): ActorState {
    return this.#driver === undefined ? "down" : this.#late === undefined ? "up" : "paused";
  }

  /** Gives it a message, and a turn for all that arrives at this time. False when it is down. */
  post(from: Address, message: Message): boolean {
    const driver = this.#driver;
    if (driver === undefined) return false;
    if (this.#late !== undefined) {
      this.#late.push(() => void this.post(from, message));
      return true;
    }
    if (!driver.busy && this.#sealing?.busy !== true) this.#surroundings.soon(() => this.#turn(driver));
    if (this.#sealing === undefined) driver.post(from, message);
    else this.#sealing.post(from, message);
    return true;
  }

  tick(): void {
    if (this.#late !== undefined) return;
    this.#attempt(() => this.#driver?.tick());
    this.#sealing?.seal();
  }

  /** Pauses the process: no time passes in it, and messages wait. */
  pause(): void {
    this.#late ??= [];
  }

  resume(): void {
    const late = this.#late ?? [];
    this.#late = undefined;
    for (const each of late) each();
  }

  /** Stops the role and wipes its disk. */
  wipe(): void {
    this.crash();
    this.#disk.wipe();
  }

  crash(): void {
    this.#late = undefined;
    this.#driver?.stop();
    this.#sealing?.stop();
    this.#driver = undefined;
    this.#disk.crash();
  }

  /** Restarts the role with the data that it has synced. */
  start(): void {
    if (this.#driver !== undefined) throw new Error("the role is up already");
    this.#role = this.#cast.create();
    this.#begin();
  }

  #whenRunning(action: () => void): void {
    if (this.#late === undefined) action();
    else this.#late.push(action);
  }

  #turn(driver: Driver<Message, Entry, Delivery>): void {
    this.#sealing?.open();
    this.#attempt(() => driver.turn());
    this.#sealing?.seal();
  }

  #attempt(action: () => void): void {
    const { broken } = this.#surroundings;
    if (broken === undefined) return action();
    try {
      action();
    } catch (failure) {
      this.crash();
      broken(failure);
    }
  }

  #begin(): void {
    const { deliver = () => undefined, started } = this.#cast;
    const { node, codec, send: leave, sealing, soon } = this.#surroundings;
    const driver = new Driver<Message, Entry, Delivery>({
      role: this.#role,
      log: this.#disk,
      codec,
      send: (to, message) => (this.#sealing === undefined ? leave(to, message) : this.#sealing.send(to, message)),
      deliver,
      failed: (failure) => {
        throw failure;
      },
    });
    this.#driver = driver;
    this.#sealing =
      sealing &&
      new Sealing({
        ...sealing,
        node,
        leave,
        admit: (from, message) => driver.post(from, message),
        // Messages that waited for a sync leave after the turn.
        wake: () => soon(() => this.#sealing?.seal()),
      });
    driver.recover();
    started?.((action) => driver.act(action));
  }
}
