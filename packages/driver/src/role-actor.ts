/**
 * A role together with its driver, its log, and the part that receives its results. Threads and the simulator build it
 * from the same parts, with different files, clocks and hosts.
 */
import { nodeOf } from "@synod/protocol";
import type { Address, Output, RoleMachine, RoleStatus, Seals, Signatures } from "@synod/protocol";
import type { Log, Recovery, StorageError } from "@synod/storage";
import { Driver, type EntryCodec } from "./driver.ts";
import type { Host, HostedActor } from "./host.ts";
import { Sealing } from "./sealing.ts";

/** Receives the results of a role. For a learner, this is the state machine. */
export interface Consumer<Message, Entry, Delivery> {
  /** Sees each message that arrives for the role. */
  readonly heard?: ((message: Message) => void) | undefined;
  /**
   * Restores the state that is stored beside the log. Returns the slot of the snapshot, or 0. Called once, after the
   * log was read.
   */
  recover(): number;
  /** Damaged data that must come from another node. The role continues without it. */
  readonly damage?: StorageError | undefined;
  deliver(delivery: Delivery, out: Output<Message, Entry, Delivery>): void;
  /** Called when one or more ticks have passed. */
  readonly tick?: (() => void) | undefined;
  status(): RoleStatus;
  /**
   * Begins a snapshot of the current state, unless this state already has one or a snapshot is being written. Returns
   * false if that must wait, because other replicas may have applied the last values in another order.
   */
  snapshot?(withRows?: boolean): boolean;
  close(): void;
}

/** The functions that a role offers to the receiver of its results. */
export interface Front<Message, Entry, Delivery> {
  readonly send: (to: Address, message: Message) => void;
  /** Lets the role produce output outside its turn. */
  readonly act: (action: (out: Output<Message, Entry, Delivery>) => void) => void;
  /** Called when storage failed. The role stops. */
  readonly failed: (failure: StorageError) => void;
}

export interface RoleActorOptions<Message, Entry extends Message, Delivery> {
  readonly address: Address;
  readonly role: RoleMachine<Message, Entry, Delivery>;
  readonly log: Log;
  readonly codec: EntryCodec<Entry>;
  readonly host: Host<Message>;
  /** Called once when storage failed. The role has stopped for good. */
  readonly failed: (failure: StorageError) => void;
  /** See `DriverOptions.unreadable`. */
  readonly unreadable?: ((failure: StorageError) => void) | undefined;
  /** Creates the receiver of the role's results; undefined for a role without results. */
  readonly consumer?: ((front: Front<Message, Entry, Delivery>) => Consumer<Message, Entry, Delivery>) | undefined;
  readonly segmentBytes?: number;
  /** For protocols with signatures: the parts of messages that are signed, and the keys. */
  readonly sealing?: { readonly seals: Seals<Message>; readonly signatures: Signatures } | undefined;
}

/** What a role found on its disk when it started. */
export interface RoleRecovered extends Recovery {
  /** The slot of the snapshot that the role began with, or 0. */
  readonly snapshotSlot: number;
  /** Damaged data that must come from other nodes; undefined when there is none. */
  readonly lacks: StorageError | undefined;
}

export class RoleActor<Message, Entry extends Message, Delivery> {
  readonly #options: RoleActorOptions<Message, Entry, Delivery>;
  readonly #driver: Driver<Message, Entry, Delivery>;
  readonly #consumer: Consumer<Message, Entry, Delivery> | undefined;
  readonly #sealing: Sealing<Message> | undefined;
  #isStopped = false;
  #failure: StorageError | undefined;

  constructor(options: RoleActorOptions<Message, Entry, Delivery>) {
    this.#options = options;
    const { address, role, log, codec, host, segmentBytes } = options;
    const leave: (to: Address, message: Message, mayWait?: boolean) => void = host.send.bind(host, address);
    this.#sealing =
      options.sealing &&
      new Sealing({
        ...options.sealing,
        node: nodeOf(address),
        leave,
        admit: (from, message) => this.#driver.post(from, message),
        wake: () => host.wake(),
      });
    const sealing = this.#sealing;
    const send = sealing === undefined ? leave : (to: Address, message: Message) => sealing.send(to, message);
    const consumer = options.consumer?.({
      send,
      act: (action) => this.#driver.act(action),
      failed: this.#fail,
    });
    this.#consumer = consumer;
    this.#driver = new Driver<Message, Entry, Delivery>({
      role,
      log,
      codec,
      send,
      deliver: consumer === undefined ? refuseResult : consumer.deliver.bind(consumer),
      ticked: () => consumer?.tick?.(),
      heard: consumer?.heard,
      failed: this.#fail,
      unreadable: options.unreadable,
      ...(segmentBytes === undefined ? {} : { segmentBytes }),
    });
  }

  /**
   * Restores the state from the disk, and joins the host.
   *
   * @throws StorageError
   */
  start(): RoleRecovered {
    const recovery = this.#driver.recover();
    const snapshotSlot = this.#consumer?.recover() ?? 0;
    const { address, host, role } = this.#options;
    host.attach(address, this.#sealing === undefined ? this.#driver : new SealedDriver(this.#driver, this.#sealing));
    const lacks = role.lacks === true ? recovery.damage : this.#consumer?.damage;
    return { ...recovery, snapshotSlot, lacks };
  }

  status(): RoleStatus {
    const { turns, messages, entries, syncs, droppedMessages } = this.#driver.counters;
    return {
      ...this.#options.role.status(),
      ...this.#consumer?.status(),
      turns,
      messages,
      entries,
      syncs,
      droppedMessages,
      waitingMessages: this.#driver.waitingMessages,
      ...this.#sealing?.counters,
      logBytes: this.#options.log.sizeBytes,
      ...(this.#failure && { storageFailure: this.#failure.message }),
    };
  }

  /** Begins a snapshot: see `Consumer.snapshot`. Returns false if the role has no snapshots, or has stopped. */
  snapshot(withRows = false): boolean {
    return !this.#isStopped && this.#consumer?.snapshot?.(withRows) === true;
  }

  stop(): void {
    this.#options.host.detach(this.#options.address);
    this.#stopTurns();
    this.#options.log.close();
    this.#consumer?.close();
  }

  /** The log and a snapshot that is being written share a disk, so both may fail. */
  readonly #fail = (failure: StorageError): void => {
    if (this.#isStopped) return;
    this.#stopTurns();
    this.#failure = failure;
    this.#options.failed(failure);
  };

  #stopTurns(): void {
    this.#isStopped = true;
    this.#driver.stop();
    this.#sealing?.stop();
  }
}

function refuseResult(): never {
  throw new Error("the role has a result, but there is nothing that receives it");
}

/** Adds signatures to a driver. It receives only verified messages, and its messages are signed before they leave. */
class SealedDriver<Message> implements HostedActor<Message> {
  readonly #driver: HostedActor<Message>;
  readonly #sealing: Sealing<Message>;

  constructor(driver: HostedActor<Message>, sealing: Sealing<Message>) {
    this.#driver = driver;
    this.#sealing = sealing;
  }

  post(from: Address, message: Message): void {
    this.#sealing.post(from, message);
  }

  get busy(): boolean {
    return this.#driver.busy || this.#sealing.busy;
  }

  turn(): void {
    this.#sealing.open();
    if (this.#driver.busy) this.#driver.turn();
    this.#sealing.seal();
  }

  tick(): void {
    this.#driver.tick();
    this.#sealing.seal();
  }
}
