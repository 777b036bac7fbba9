/**
 * Stands between a replica and the executor of its node. On the leader's node, it claims an epoch, gives the executor the calls of
 * clients, and has its batches chosen. If it loses the epoch before that, the executor begins again from the chosen rows. On other
 * nodes, the executor gets the machines only when a client asks it for an older answer.
 */
import { isReadForExecutor, type Need } from "@synod/machines/internal";
import { addressOf, type Address, type Request, type RoleStatus } from "@synod/protocol";
import type { Transfer } from "@synod/protocol/internal";
import { encodeDue, type Replica, type Respond } from "@synod/replica/internal";
import { RowsDamaged } from "@synod/rows/internal";
import { encodeClaim, type MachineData } from "../batches/machine-data.ts";
import type { Abort, Turn, TurnResult } from "../turn.ts";
import { Batches } from "./batches.ts";
import { Feed } from "./feed.ts";
import { Successors, type SuccessorsOptions } from "./successors.ts";
import { WaitingReads, WaitingRequests } from "./waiting-calls.ts";

/** An executor, in another thread or in the simulator. */
export interface ExecutorLink {
  /** The machines that it can run. */
  readonly code: readonly Need[];
  /** Calls `done` once, and later. After an abort, the next turn goes to a new executor. */
  run(turn: Turn, done: (outcome: TurnResult | Abort) => void): void;
}

/** What it reads of the replicated state. */
export interface HostedMachines {
  /** Undefined before the first claim, which converts the machines of an earlier release. */
  readonly data: MachineData | undefined;
  readonly hasMachines: boolean;
  readonly machineQuotaBytes: number;
}

export interface DispatcherOptions extends SuccessorsOptions {
  readonly replica: Replica;
  readonly machine: HostedMachines;
  readonly executor: ExecutorLink;
  /** The leader as far as the learner knows, or 0. */
  readonly leader: () => number;
  /** Whether the replica may differ from the others. */
  readonly isInDoubt: () => boolean;
  readonly respond: Respond;
  /** Sends to the proposer of this node. */
  readonly send: (message: Request | Transfer) => void;
  /** Calls back after a time of at most `soonMs`. */
  readonly after: (delayMs: number, job: () => void) => void;
  /** Gets failures that no caller gets. */
  readonly notify: (notice: string) => void;
  /** What all rows may take; no limit by default. */
  readonly rowLimitBytes?: (() => number) | undefined;
  /** In place of the size into which batches are cut. */
  readonly partBytes?: number | undefined;
}

/** Later times need no timer, because a tick comes first. */
const soonMs = 300;
/** How long it waits for a claim or a handover before it repeats that. */
const repeatMs = 100;
/** When it looks again whether the disk has caught up with the rows. */
const diskMs = 10;
/** The pause after an executor has ended without a call that caused it. */
const restartMs = 1000;
/** An executor that is not in charge forgets the machines after this long without a read. */
const idleMs = 60_000;
/** Timers follow the wall clock, which may jump ahead of the clock that measures a wait. */
const maxWaitMs = 1000;
/** The learner's other requests to its proposer have lower numbers. */
const firstSequence = 2 ** 40;

export class Dispatcher {
  readonly #options: DispatcherOptions;
  readonly #requests: WaitingRequests;
  readonly #reads: WaitingReads;
  readonly #successors: Successors;
  #data: MachineData | undefined;
  /** Whether the proposer has said since its last heartbeat that it does not lead. */
  #isRefused = false;
  #claim: { readonly nonce: number; epoch: number; repeatsAtMs: number } | undefined;
  /** Present while it is in charge. */
  #batches: Batches | undefined;
  /** Present while the executor has the machines, or is getting them. */
  #feed: Feed | undefined;
  /** The turn that the executor has, and whether it may have machines. */
  #turn: { isWanted: boolean } | undefined;
  #hasData = false;
  /** At most one for each invocation of a turn. If one were missing, that turn would never end. */
  #aborts: readonly Abort[] = [];
  /** When the executor wants a turn, and before when it gets none. */
  #wakeAtMs = Infinity;
  #pausedUntilMs = 0;
  #timerAtMs = Infinity;
  /** When the last calls came. */
  #requestAtMs = -Infinity;
  #readAtMs = -Infinity;
  #limitBytes = 0;
  #sequence = firstSequence;
  #isClosed = false;

  constructor(options: DispatcherOptions) {
    this.#options = options;
    this.#requests = new WaitingRequests(options.replica);
    this.#reads = new WaitingReads(options.nowMs);
    this.#successors = new Successors(options);
  }

  /** The leading proposer has passed on a request for machines. */
  request(request: Uint8Array): void {
    this.#requestAtMs = this.#options.nowMs();
    this.#requests.add(request);
    this.advance();
  }

  /** The replica is recent enough for a read of machines. */
  takes(query: Uint8Array): boolean {
    return isReadForExecutor(query);
  }

  read(client: Address, query: Uint8Array): void {
    this.#readAtMs = this.#options.nowMs();
    this.#reads.add(client, query);
    this.advance();
  }

  /** The learner has received a message. */
  heard(message: unknown): void {
    const { kind, sequence = 0 } = message as { readonly kind: string; readonly sequence?: number };
    if (kind === "Heartbeat") this.#isRefused = false;
    // The comparison of replicas also sends requests to the proposers of other nodes.
    else if (sequence <= firstSequence || sequence > this.#sequence) return;
    else if (kind === "Redirect" || kind === "NoQuorum") this.#isRefused = true;
    else if (kind === "Overloaded") this.#batches?.overloaded();
    else return;
    // The learner has not read the message yet.
    if (this.#batches === undefined ? !this.#requests.isEmpty : kind !== "Heartbeat")
      this.#wakeAt(this.#options.nowMs());
  }

  tick(): void {
    this.#requests.tidy();
    this.#reads.tidy();
    // The proposer passes requests on while it prepares, and may never come to lead.
    const isUnable = this.#claim === undefined && this.#batches === undefined;
    if (isUnable && this.#options.nowMs() > this.#requestAtMs + soonMs) this.#requests.clear();
    this.advance();
  }

  /** Does what can be done now. Also called after each slot and snapshot. */
  advance(): void {
    if (this.#isClosed) return;
    const { node, leader, replica, isInDoubt, respond } = this.#options;
    const leads = leader() === node && !this.#isRefused && !isInDoubt() && replica.halted === undefined;
    this.#followData(leads);
    if (leads && this.#batches === undefined) this.#claimEpoch();
    if (this.#batches !== undefined) {
      this.#batches.repeatIfDue();
      this.#requests.admit(respond, this.#batches.whenCurrent);
    }
    if (this.#turn === undefined) this.#giveTurn(leads);
    const turnAtMs = this.#turn === undefined && this.#batches?.isFull !== true ? this.#nextTurnMs : Infinity;
    const dueAtMs = Math.min(turnAtMs, this.#batches?.repeatsAtMs ?? Infinity, this.#claim?.repeatsAtMs ?? Infinity);
    if (dueAtMs < Infinity) this.#wakeAt(dueAtMs);
  }

  status(): RoleStatus {
    const machineBytes = this.#data?.sizeBytes ?? 0;
    if (this.#batches === undefined) return { machineBytes };
    const rowLimitBytes = this.#options.rowLimitBytes?.() ?? Infinity;
    return {
      machineBytes,
      epoch: this.#batches.epoch,
      ...(this.#limitBytes > 0 && { machineLimitBytes: this.#limitBytes }),
      ...(rowLimitBytes < Infinity && this.#data?.isEmpty === false && { rowLimitBytes }),
    };
  }

  close(): void {
    this.#isClosed = true;
  }

  get #nextTurnMs(): number {
    return this.#options.nowMs() < this.#pausedUntilMs ? this.#pausedUntilMs : this.#wakeAtMs;
  }

  /** Notices that it has got an epoch or lost it, and that batches were chosen. */
  #followData(leads: boolean): void {
    const { data } = this.#options.machine;
    if (data !== this.#data) {
      this.#data = data;
      if (data !== undefined) data.onBatch = (batch) => this.#follow(batch);
      this.#resign();
      this.#unload();
    }
    const batches = this.#batches;
    if (batches !== undefined && batches.epoch === data?.epoch) batches.applied(data.parts);
    if (batches !== undefined && (batches.epoch !== data?.epoch || !leads)) this.#resign();
    if (!leads) this.#claim = undefined;
    else if (data !== undefined && data.nonce === this.#claim?.nonce) this.#takeCharge(data.epoch);
  }

  #follow(batch: readonly Uint8Array[]): void {
    if (this.#batches?.epoch === this.#data?.epoch) return;
    // Another executor's claim and batch may share a slot.
    this.#resign();
    this.#feed?.add(batch);
    if (this.#feed?.hasOverflowed === true) this.#unload();
  }

  #claimEpoch(): void {
    const { nowMs, random } = this.#options;
    if (!this.#options.machine.hasMachines && this.#requests.isEmpty && this.#reads.isEmpty)
      return void (this.#claim = undefined);
    const epoch = this.#data?.epoch ?? 0;
    const claim = (this.#claim ??= { nonce: 1 + Math.floor(random() * 2 ** 52), epoch, repeatsAtMs: 0 });
    if (epoch === claim.epoch && nowMs() < claim.repeatsAtMs) return;
    claim.epoch = epoch;
    claim.repeatsAtMs = nowMs() + repeatMs;
    this.#propose(encodeDue(this.#address, [(command) => encodeClaim(command, epoch, claim.nonce)]));
  }

  #takeCharge(epoch: number): void {
    const { nowMs, partBytes } = this.#options;
    this.#batches = new Batches({
      epoch,
      from: this.#address,
      propose: (entry) => this.#propose(entry),
      nowMs,
      partBytes,
    });
    this.#claim = undefined;
    this.#wakeAtMs = 0;
  }

  /** Clients repeat their calls. What ran ahead of the log is undone. */
  #resign(): void {
    if (this.#batches === undefined) return;
    if (this.#batches.unchosen.length > 0 || this.#turn !== undefined) this.#unload();
    this.#batches = undefined;
    this.#requests.clear();
    this.#reads.clear();
  }

  #unload(): void {
    this.#feed = undefined;
    this.#wakeAtMs = Infinity;
    if (this.#turn !== undefined) this.#turn.isWanted = false;
  }

  #giveTurn(leads: boolean): void {
    const { nowMs, executor, machine } = this.#options;
    const data = this.#data;
    const batches = this.#batches;
    const now = nowMs();
    if (data === undefined) return leads ? undefined : this.#reads.clear();
    if (data.rows.isBehind) this.#pausedUntilMs = Math.max(this.#pausedUntilMs, now + diskMs);
    if (now < this.#pausedUntilMs || batches?.isFull === true) return;
    const needsMachines = batches !== undefined || this.#claim !== undefined || now < this.#readAtMs + idleMs;
    if (!needsMachines) this.#unload();
    else this.#feed ??= new Feed([...data.feed, ...(batches?.unchosen ?? [])]);
    // A leader's executor answers only once it is in charge, because a machine may have to begin first.
    const requests = this.#requests.next;
    const reads = leads && batches === undefined ? [] : this.#reads.next;
    const hasWork = requests.length + reads.length > 0 || now >= this.#wakeAtMs;
    if (this.#feed === undefined ? !this.#hasData : this.#feed.isEmpty && !hasWork) return;
    const fed = (this.#feed ?? new Feed([])).take();
    const turn = (this.#turn = { isWanted: true });
    this.#hasData = this.#feed !== undefined;
    this.#wakeAtMs = Infinity;
    executor.run(
      {
        ...fed,
        epoch: batches?.epoch ?? 0,
        requests: fed.isFed ? requests : [],
        reads: fed.isFed ? reads : [],
        quotaBytes: machine.machineQuotaBytes,
        rowLimitBytes: this.#options.rowLimitBytes?.() ?? Infinity,
        place: data.rows.store.place,
        unmet: this.#successors.unmet,
        aborts: fed.isFed ? this.#aborts : [],
      },
      (outcome) => {
        this.#turn = undefined;
        if (this.#isClosed) return;
        if ("reason" in outcome) this.#aborted(outcome);
        else if (outcome.fault !== undefined) this.#faulted(outcome.fault, turn.isWanted);
        else if (turn.isWanted) this.#took(outcome, fed.isFed);
        this.advance();
      },
    );
  }

  #took({ requests, reads, batch, answers, lacks, wakeInMs, limitBytes, notices }: TurnResult, isFed: boolean): void {
    const { respond, notify, nowMs } = this.#options;
    this.#requests.taken(requests);
    if (batch.length > 0) this.#batches?.add(batch);
    const haveLeft = this.#reads.taken(reads);
    const answer = (): void => {
      for (const { client, reply } of answers) respond(client, reply);
      haveLeft();
    };
    if (this.#batches === undefined) answer();
    else this.#batches.whenChosen(answer);
    // It may have taken charge during the turn.
    if (wakeInMs < Infinity) this.#wakeAtMs = Math.min(this.#wakeAtMs, nowMs() + Math.min(wakeInMs, maxWaitMs));
    this.#limitBytes = limitBytes;
    // Most of their callers have given up meanwhile, and more of these calls may be endless.
    if (isFed && this.#aborts.some(({ reason }) => reason === "time")) this.#requests.dropAdmitted();
    if (isFed) this.#aborts = [];
    for (const notice of notices) notify(notice);
    for (const need of lacks) this.#seek(need);
  }

  /** The executor could not read the rows. Unless its turn is still wanted, others may have replaced them meanwhile. */
  #faulted({ isDamage, detail }: NonNullable<TurnResult["fault"]>, isWanted: boolean): void {
    if (!isWanted) return;
    if (isDamage) this.#data?.rows.fail(new RowsDamaged(detail));
    else this.#aborted({ invocation: undefined, reason: "exit", detail, frames: "" });
  }

  #aborted(abort: Abort): void {
    const { notify, nowMs, executor } = this.#options;
    this.#unload();
    this.#hasData = false;
    if (abort.invocation !== undefined) return void (this.#aborts = [...this.#aborts, abort]);
    notify(`the executor of machines and queues has ended, and starts again: ${abort.detail}`);
    const [need] = executor.code;
    if (this.#batches !== undefined && need !== undefined) this.#seek(need);
    this.#pausedUntilMs = nowMs() + restartMs;
  }

  /** Hands the leadership to a member that has the code. Without one, the next turn refuses the calls. */
  #seek(need: Need): void {
    const { executor, send, nowMs } = this.#options;
    const node = this.#data && this.#successors.find(need, executor.code, this.#data);
    if (node === undefined) return void (this.#wakeAtMs = 0);
    send({ kind: "Transfer", sequence: ++this.#sequence, node });
    this.#pausedUntilMs = nowMs() + repeatMs;
  }

  #propose(command: Uint8Array): void {
    this.#options.send({ kind: "Request", sequence: ++this.#sequence, command });
  }

  get #address(): Address {
    return addressOf("learner", this.#options.node);
  }

  #wakeAt(atMs: number): void {
    const { after, nowMs } = this.#options;
    const delayMs = Math.max(0, atMs - nowMs());
    if (delayMs > soonMs || atMs >= this.#timerAtMs) return;
    this.#timerAtMs = atMs;
    after(delayMs, () => {
      if (this.#timerAtMs === atMs) this.#timerAtMs = Infinity;
      this.advance();
    });
  }
}
