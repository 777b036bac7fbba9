/**
 * A simulated process: a host with the roles that share it, like a thread. It can be started, killed, paused and slowed
 * down. When it ends, its planned work is cancelled.
 *
 * It sleeps like a real thread: while its roles have nothing to do, only a frame wakes it, and then they learn how many ticks
 * have passed. So a run also finds a role that sleeps too long, or does not count the time of its sleep.
 */
import { addressOf, nodeOf, roleOf, tickMilliseconds } from "@synod/protocol";
import type { Address, NodeRole, Signatures } from "@synod/protocol";
import { Host, Sleep, type Consumer, type HostedActor, type Patience } from "@synod/driver";
import { entryCodec, RoleActor, type EntryCodec, type RoleRecovered } from "@synod/driver/internal";
import type { StorageError } from "@synod/storage";
import type { Endpoint, TakeFrame, Transport } from "@synod/transports";
import { FrameWriter, type Codec, type Slab } from "@synod/wire";
import type { KeyRing } from "@synod/stage";
import { microsecondsPerMillisecond, type Clock } from "../base/clock.ts";
import { Alarm } from "./alarm.ts";
import type { NodeDisk } from "./disk.ts";
import type { Lies } from "./lies.ts";
import { tickKind, type Fingerprint } from "../base/fingerprint.ts";
import type { Network } from "../network/network.ts";
import { Pace } from "./pace.ts";
import type { Cast, Life, SimulatedProtocol, Watcher } from "../protocol.ts";
import type { Randomness } from "../base/randomness.ts";
import type { Tally } from "../base/tally.ts";

/** An event in the life of a process. */
export type Lived = "starts" | "ends";

/** The parts of a run that all processes share. */
export interface ProcessWorld<Message extends { readonly kind: string }, Entry extends Message, Delivery> {
  readonly protocol: SimulatedProtocol<Message, Entry, Delivery>;
  readonly codec: Codec<Message>;
  readonly slab: Slab;
  readonly cast: Cast<Message, Entry, Delivery>;
  readonly clock: Clock;
  readonly network: Network;
  readonly fingerprint: Fingerprint;
  readonly randomness: Randomness;
  readonly keys: KeyRing;
  readonly reached: Tally;
  readonly lies: Readonly<Lies>;
  readonly lied: (lie: keyof Lies) => void;
  /** How long a batch of signatures takes; 0 for no delay. */
  readonly signingMicroseconds: number;
  /** How long roles may have to wait for their ticks. */
  readonly patience: Patience;
  /** The endpoint of an address. */
  readonly route: (address: Address) => Endpoint;
  readonly sent: (from: Address, to: Address, message: Message) => void;
  /** Called when the process starts or ends. */
  readonly lived: (what: Lived) => void;
  /** Called when it has opened a frame that arrived. */
  readonly opened: (endpoint: Endpoint, frame: Uint8Array, refused: boolean) => void;
  /** A role has restored its state from disk, and takes part. */
  readonly began: (address: Address, recovered: RoleRecovered) => void;
  /** Whether a node has joined and has not stopped for good. */
  readonly mayStart: (node: number) => boolean;
  /** Called when a node stops for good. */
  readonly left: (node: number) => void;
  /** Called when the storage of a role failed. The process has ended. */
  readonly failed: (process: Process<Message, Entry, Delivery>, failure: StorageError) => void;
}

export interface ProcessPlan {
  readonly endpoint: Endpoint;
  readonly roles: readonly { readonly role: NodeRole; readonly address: Address }[];
  readonly disk: NodeDisk;
  /** How many frames may wait while the process is paused. Further ones are dropped. */
  readonly queueFrames: number;
}

/** A host that reports the messages of its roles. */
class WatchedHost<Message> extends Host<Message> {
  watch: (from: Address, to: Address, message: Message) => void = () => undefined;
  received: (from: Address, to: Address, message: Message) => void = () => undefined;
  /** Whether a fault takes the message, so that the host does not send it. */
  isHeldBack: (from: Address, to: Address, message: Message) => boolean = () => false;
  /** Accepts any sender that a frame names. Only for one of the known bugs. */
  believesNames = false;

  override attach(address: Address, actor: HostedActor<Message>): void {
    const post = actor.post.bind(actor);
    actor.post = (from, message) => {
      this.received(from, address, message);
      post(from, message);
    };
    super.attach(address, actor);
  }

  override send(from: Address, to: Address, message: Message, mayWait?: boolean): void {
    this.watch(from, to, message);
    if (!this.isHeldBack(from, to, message)) super.send(from, to, message, mayWait);
  }

  protected override livesAt(address: Address, endpoint: Endpoint): boolean {
    return this.believesNames || super.livesAt(address, endpoint);
  }
}

export class Process<Message extends { readonly kind: string }, Entry extends Message, Delivery> {
  readonly plan: ProcessPlan;
  readonly pace: Pace;
  readonly #world: ProcessWorld<Message, Entry, Delivery>;
  #life = 0;
  #host: WatchedHost<Message> | undefined;
  readonly #havingTakenPart = new Set<Address>();
  #pausedUntil = 0;
  #restartAt = 0;
  #atEnd: (() => void)[] = [];
  /** Wakes the process and runs a job. */
  #work: (job?: () => void) => void = () => undefined;
  /** The number of ticks so far, including those that it has slept through. */
  ticks = 0;

  constructor(plan: ProcessPlan, world: ProcessWorld<Message, Entry, Delivery>) {
    this.plan = plan;
    this.pace = new Pace(world.clock);
    this.#world = world;
  }

  get node(): number {
    return nodeOf(this.plan.endpoint);
  }

  get isUp(): boolean {
    return this.#host !== undefined;
  }

  /** Starts the process from the contents of its disk. */
  start(): void {
    if (this.#host !== undefined || !this.#world.mayStart(this.node)) return;
    this.#life += 1;
    const life = this.#life;
    const { network, codec, slab, route, sent, clock, reached } = this.#world;
    const transport = network.connect(this.plan.endpoint);
    let queued = 0;
    const host = new WatchedHost<Message>({
      ...(this.#world.cast.holds && { holds: this.#world.cast.holds }),
      transport: {
        ...transport,
        receive: (take) =>
          transport.receive((...arrival) => {
            if (queued >= this.plan.queueFrames) return reached.count("state-queues-full");
            queued += 1;
            this.#awake(life, () => {
              queued -= 1;
              this.#open(host, take, arrival);
            });
          }),
      },
      codec,
      group: 0,
      checksum: !network.sharesMemory,
      slab,
      route,
      later: (turn) => clock.after(this.pace.turnMicroseconds, () => work(turn)),
    });
    const work = this.#newWorker(life, host, transport);
    host.believesNames = this.#world.protocol.believesNames === true;
    const impersonate = this.#impersonator(life, transport);
    host.watch = (from, to, message) => {
      sent(from, to, message);
      impersonate?.(from, to, message);
    };
    host.isHeldBack = (from, to, message) =>
      network.holdsBack(this.plan.endpoint, route(to), message.kind, () => this.#frameOf(from, to, message));
    host.received = (from, to, message) => this.#world.cast.watcher.received?.(from, to, message);
    this.#host = host;
    this.#world.lived("starts");
    this.#atEnd = [() => transport.close()];
    try {
      for (const { role, address } of this.plan.roles) {
        const recovered = this.#newActor(role, address, life, host).start();
        this.#havingTakenPart.add(address);
        this.#world.cast.watcher.began(address, recovered);
        this.#world.began(address, recovered);
      }
    } catch (failure) {
      if (!(failure instanceof Error) || failure.name !== "StorageError") throw failure;
      this.#fail(failure as StorageError);
      return;
    }
    this.#work = work;
    work();
  }

  /** Ends the process immediately, without closing anything. Cancels a planned restart. */
  kill(): void {
    this.#restartAt = 0;
    if (this.#host === undefined) return;
    this.#world.lived("ends");
    this.#life += 1;
    this.#host = undefined;
    this.#pausedUntil = 0;
    for (const ended of this.#atEnd) ended();
  }

  /** The process does nothing for a while. Messages that arrive wait. */
  pause(microseconds: number): void {
    this.#pausedUntil = Math.max(this.#pausedUntil, this.#world.clock.now + microseconds);
  }

  /** Makes the timer jump by this many ticks. A negative number stops the ticks for that long. */
  jump(ticks: number): void {
    const host = this.#host;
    if (host === undefined) return;
    if (ticks < 0) this.pace.setBack(-ticks);
    else this.#work(() => host.tick(ticks));
  }

  /** Starts the process later, unless it is started before. */
  restartAfter(microseconds: number): void {
    const at = this.#world.clock.now + microseconds;
    this.#restartAt = at;
    this.#world.clock.at(at, () => {
      if (this.#restartAt === at) this.start();
    });
  }

  /**
   * Returns a function that runs a job. Before it, the roles learn how much time has passed, and afterwards the process
   * sleeps until a frame arrives or a role needs a tick.
   */
  #newWorker(life: number, host: Host<Message>, { counters }: Transport): (job?: () => void) => void {
    const { cast, clock, fingerprint, patience, randomness, reached } = this.#world;
    const count = (ticks: number): void => {
      this.ticks += ticks;
      fingerprint.add(tickKind, clock.now, this.plan.endpoint);
    };
    const roles = {
      quietTicks: () => host.quietTicks,
      pass(ticks: number) {
        count(ticks);
        host.pass(ticks);
      },
      tick(ticks: number) {
        count(ticks);
        const { sentFrames } = counters;
        host.tick(ticks);
        // Other frames leave at the end of a turn.
        if (cast.holds !== undefined && counters.sentFrames > sentFrames) reached.count("accepts-held");
      },
    };
    const sleep = new Sleep(roles, patience);
    const work = (job?: () => void): void =>
      this.#awake(life, () => {
        sleep.ends(this.pace.timer);
        job?.();
        alarm.set(sleep.begins());
      });
    const alarm = new Alarm(clock, this.pace, work);
    // After each start, the ticks begin at a different moment.
    const phase = randomness.stream("tick", this.plan.endpoint, life).next();
    sleep.startsAt(this.pace.timer + phase * tickMilliseconds);
    return work;
  }

  #open(host: Host<Message>, take: TakeFrame, arrival: Parameters<TakeFrame>): void {
    const [frame] = arrival;
    const before = host.counters.refusedFrames;
    take(...arrival);
    this.#world.opened(this.plan.endpoint, frame, host.counters.refusedFrames > before);
  }

  /** Runs an action when the process is not paused, unless it has ended meanwhile. */
  #awake(life: number, action: () => void): void {
    if (life !== this.#life) return;
    const { clock } = this.#world;
    if (this.#pausedUntil > clock.now) clock.at(this.#pausedUntil, () => this.#awake(life, action));
    else action();
  }

  #newActor(
    role: NodeRole,
    address: Address,
    number: number,
    host: Host<Message>,
  ): RoleActor<Message, Entry, Delivery> {
    const { cast, codec, protocol, clock, randomness, lies, lied } = this.#world;
    const { watcher } = cast;
    const random = randomness.stream("role", address, number).next;
    const life: Life = {
      address,
      number,
      hasTakenPart: this.#havingTakenPart.has(address),
      random,
      clock: () => this.pace.ticks,
      files: this.plan.disk.filesFor({
        address,
        awake: (completion) => this.#awake(number, completion),
        pause: (microseconds) => this.pause(microseconds),
      }),
      folder: `/${role}`,
      survivors: () => this.plan.disk.survivors(),
      isHarmed: () => this.plan.disk.isHarmed,
      later: (job) => clock.after(this.pace.turnMicroseconds, () => this.#awake(number, job)),
      after: (delayMs, job) =>
        clock.after(Math.max(1, Math.ceil(delayMs * microsecondsPerMillisecond)), () =>
          this.#awake(number, () => this.#work(job)),
        ),
      lies,
      lied,
      // This is called during a turn, which must end first.
      leaves: () => clock.after(0, () => this.#awake(number, () => this.#world.left(this.node))),
      // Only protocols that have the messages of sessions use it.
      host: host as Host<unknown>,
      atEnd: (ended) => this.#atEnd.push(ended),
    };
    watcher.begins(address, number);
    const machine = cast.newRole(role, this.node, life);
    const consumer = cast.consumer(machine, life);
    return new RoleActor<Message, Entry, Delivery>({
      address,
      role: machine,
      log: cast.openLog(life),
      codec: watchedCodec(entryCodec(codec, protocol), (entry) => watcher.recovered(address, entry)),
      host,
      // This is called during a turn, which must end first.
      failed: (failure) => clock.after(0, () => this.#awake(number, () => this.#fail(failure))),
      // As in a thread, the role continues. The checkers see whether it then lacks anything.
      unreadable: () => undefined,
      segmentBytes: cast.segmentBytes,
      sealing: protocol.seals && { seals: protocol.seals, signatures: this.#signer(number) },
      consumer: consumer && ((front) => watchedConsumer(consumer(front), address, watcher)),
    });
  }

  /**
   * Returns a function that sends the messages of a lying node's roles in the name of another node; undefined for an
   * honest node.
   */
  #impersonator(
    life: number,
    transport: Transport,
  ): ((from: Address, to: Address, message: Message) => void) | undefined {
    const { cast, lied, lies, network, randomness, route } = this.#world;
    if (cast.liars?.includes(this.node) !== true) return undefined;
    const random = randomness.stream("impersonation", this.plan.endpoint, life);
    return (from, to, message) => {
      if (nodeOf(to) === this.node || !random.chance(lies.impersonation)) return;
      const another = addressOf(roleOf(from), random.pick(cast.nodes.filter((node) => node !== this.node)));
      lied("impersonation");
      const frame = this.#frameOf(another, to, message);
      network.impersonates(frame);
      transport.send(route(to), frame);
    };
  }

  #frameOf(from: Address, to: Address, message: Message): Uint8Array<ArrayBuffer> {
    const { codec, network } = this.#world;
    const writer = new FrameWriter(codec, { group: 0, checksum: !network.sharesMemory });
    writer.add(from, to, message);
    return writer.take();
  }

  /** Creates the signatures of the node, until the process ends. */
  #signer(life: number): Signatures {
    const { keys, clock, signingMicroseconds } = this.#world;
    if (signingMicroseconds === 0) return keys.signer(this.node);
    const later = (job: () => void): void => clock.after(signingMicroseconds, () => this.#awake(life, job));
    return keys.signer(this.node, { later });
  }

  #fail(failure: StorageError): void {
    this.kill();
    this.#world.failed(this, failure);
  }
}

/** This codec decodes only records that are read back from the log. */
function watchedCodec<Entry>(codec: EntryCodec<Entry>, recovered: (entry: Entry) => void): EntryCodec<Entry> {
  return {
    ...codec,
    decode(record) {
      const entry = codec.decode(record);
      recovered(entry);
      return entry;
    },
  };
}

function watchedConsumer<Message, Entry, Delivery>(
  consumer: Consumer<Message, Entry, Delivery>,
  address: Address,
  watcher: Watcher<Message, Entry, Delivery>,
): Consumer<Message, Entry, Delivery> {
  return {
    tick: consumer.tick,
    heard: consumer.heard,
    recover: () => consumer.recover(),
    get damage() {
      return consumer.damage;
    },
    deliver(delivery, out) {
      watcher.delivered(address, delivery);
      consumer.deliver(delivery, out);
    },
    status: () => consumer.status(),
    close: () => consumer.close(),
  };
}
