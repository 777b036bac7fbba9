/**
 * Replicas compare their states, and one that differs from the majority takes the majority's state. All steps are entries
 * of the log, so a replica that applies the log again after a restart also compares itself with what was reported then.
 *
 *     leader's replica    compare              when commands have run, and the last comparison is old enough; any replica after a migration
 *     each replica        digest               of its state after the slot of `compare`
 *     one that differs    snapshot             the others write one, and it fetches that
 *
 * A snapshot is sent only after a comparison has confirmed it. Otherwise a replica that is behind could copy a wrong state,
 * and the two would then be the majority. The snapshot after a migration is even written only then, because it trims the log. If two
 * replicas differ, a third one needs that log to catch up and decide.
 */
import { encodeCheck, MachineError, type Check, type Replica } from "@synod/replica/internal";
import { Round, whyWaitingFor } from "./round.ts";
import { StateDigests } from "./state-digests.ts";

export interface Comparing {
  readonly node: number;
  /** Sends an entry to the proposer of a node, which accepts it only if it leads. */
  readonly propose: (node: number, entry: Uint8Array) => void;
  readonly nowMs: () => number;
  /** The time between two comparisons of a small state. */
  readonly intervalMs: number;
  /** An operator's decision that the present state of this node is right, whatever the others have or had. */
  readonly trustedNode?: number | undefined;
}

/** What a comparison needs from the part that has the snapshots. */
interface Snapshots {
  readonly later: (job: () => void) => void;
  /** The nodes with a replica. */
  readonly voters: () => readonly number[];
  /** Whether the replica lacks slots that are known to be chosen. */
  readonly isBehind: () => boolean;
  readonly write: () => void;
  readonly writeIfDue: () => void;
  /** Fetches the snapshot of a node, if that is of a slot after `after`. */
  readonly fetch: (node: number, after: number) => void;
  readonly failed: (failure: MachineError) => void;
}

/** In place of a slot, a `compare` names the form of the snapshots to compare. Those of earlier releases have 0. */
const snapshotForm = 1;
/** Digests take at most this share of a replica's time, so a large state is compared less often. */
const timeShare = 0.005;
/** Memory can also fail while no command runs. */
const idleIntervalMs = 600_000;
/** An entry that has not appeared in the log is proposed again after this time. */
const againMs = 1000;
const askAgainMs = 10_000;
const fetchAgainMs = 100;
/** If a comparison has no result after this time, too few replicas are running. Then a snapshot is sent without it. */
const confirmationMs = 1000;
const keptRounds = 16;
/** A replica that differs again and again has other code. It stays silent after this many repairs within an hour. */
const maxRepairs = 3;
const hourMs = 3_600_000;

interface Repair {
  /** The nodes that are known to have the right state. */
  readonly sources: readonly number[];
  /** The comparison in which this replica has differed. */
  readonly round?: Round;
  /** The slot in which the others were asked for a snapshot; undefined until it is known. */
  slot?: number;
  askedAt: number;
  fetchedAt: number;
  fetches: number;
}

export class Comparisons {
  readonly #replica: Replica;
  readonly #options: Comparing;
  readonly #snapshots: Snapshots;
  readonly #digests: StateDigests;
  /** From the oldest to the newest. */
  #rounds: Round[] = [];
  /** The last comparison, if its digest could not begin. It still can while no command changes the state. */
  #postponed: Round | undefined;
  #comparedAt: number;
  #proposedAt = -Infinity;
  /** The slot of the last comparison with a verdict, and of the last one that this process has agreed with. */
  #judged = 0;
  #agreed = 0;
  /** How many migrations the machine has run, and when the last one was noticed. */
  #migrated = { count: 0, at: 0 };
  #confirmedMigrations = 0;
  /** Snapshots before this slot are of a state that was replaced. */
  #firstSlot = 0;
  /** A snapshot that waits for a comparison, and when it is sent without one. */
  #wanted: { readonly slot: number; until: number; isSent: boolean } | undefined;
  #repair: Repair | undefined;
  #repairedAt: readonly number[] = [];
  /** When to raise the alarm for a comparison that is still undecided then. */
  #alarmAt = Infinity;
  /**
   * After an operator's decision, the comparisons that a replay finds do not count. The first that does is one that this
   * process has proposed, with this number. It is 0 from then on, and without a decision.
   */
  #nonce = 0;
  /** Why this replica must not answer clients or write snapshots. */
  doubt: MachineError | undefined;
  /** The slot of the last comparison that settled a difference or confirmed a migration. Running the log up to there again may give another state. */
  settledSlot = 0;

  constructor(replica: Replica, options: Comparing, snapshots: Snapshots) {
    this.#replica = replica;
    this.#options = options;
    this.#snapshots = snapshots;
    this.#digests = new StateDigests(replica.machine, snapshots.later, options.nowMs);
    this.#comparedAt = options.nowMs();
    const { node, trustedNode } = options;
    if (trustedNode === undefined) return;
    this.#nonce = 1 + (Math.round(1000 * this.#comparedAt) % 0xffff_ffff);
    if (trustedNode === node) return;
    // A snapshot of this state would trim the log, whose values the trusted node may still lack.
    this.doubt = this.#failure(whyWaitingFor(trustedNode));
    this.#alarmAt = this.#comparedAt + againMs;
  }

  /** The slot of the last comparison in which this replica agreed with the majority, or 0. */
  get agreedSlot(): number {
    return this.#agreed;
  }

  /**
   * Whether the state may be wrong, or a replay is about to compare it with the one before the restart. A snapshot would make a wrong
   * state permanent, because the next start would begin after that comparison.
   */
  get forbidsSnapshot(): boolean {
    const pending = this.#digests.isBusy ? this.#rounds.slice(-2) : [];
    if (this.#postponed !== undefined && this.#hasStateOf(this.#postponed)) pending.push(this.#postponed);
    return this.doubt !== undefined || pending.some(({ awaitsReplay }) => awaitsReplay);
  }

  /** The slot that was just applied contains these steps. */
  applied(slot: number, checks: readonly Check[]): void {
    for (const { step, node, slot: compared, digest } of checks) {
      if (step === "compare" && node === this.#options.node && digest === this.#nonce) this.#nonce = 0;
      if (step === "compare" && this.#nonce === 0) this.#compare(slot, compared !== snapshotForm);
      else if (step === "snapshot" && node !== this.#options.node) this.#snapshots.write();
      else if (step === "snapshot" && this.#repair !== undefined) this.#repair.slot ??= slot;
      if (step === "snapshot") this.settledSlot = Math.max(this.settledSlot, compared);
      const round =
        step === "digest" ? [...this.#rounds, this.#postponed].find((each) => each?.slot === compared) : undefined;
      if (round === undefined || round.reports.has(node)) continue;
      round.reports.set(node, digest);
      this.#judge(round);
    }
  }

  tick(): void {
    const now = this.#options.nowMs();
    if (now >= this.#alarmAt && this.doubt !== undefined) {
      this.#alarmAt = Infinity;
      this.#snapshots.failed(this.doubt);
    }
    // The others may have a snapshot after their conversion, which needs no code.
    if (this.#replica.halted?.method === "code") this.#repair ??= newRepair([]);
    if (this.#repair !== undefined) return this.#continueRepair(this.#repair, now);
    if (this.#replica.halted !== undefined) return;
    const postponed = this.#postponed;
    if (postponed !== undefined && this.#hasStateOf(postponed) && this.#digests.canBegin) this.#begin(postponed);
    this.#report(
      this.#rounds.findLast(({ own }) => own !== undefined),
      now,
    );
    this.#proposeWhenDue(now);
  }

  /** Whether this node's snapshot of a slot may be sent to a node now. If it is not confirmed, a comparison begins. */
  maySend(slot: number, to: number): boolean {
    if (slot < this.#firstSlot) return false;
    if (slot <= this.#agreed) return true;
    if (this.doubt !== undefined) return false;
    // The receiver cannot take part in a comparison, and the others may be too few. A single replica always agrees with itself.
    const voters = this.#snapshots.voters();
    if (voters.length === 1 || 2 * voters.filter((node) => node !== to).length <= voters.length) return true;
    const now = this.#options.nowMs();
    if (this.#wanted === undefined) {
      this.#wanted = { slot, until: now + confirmationMs, isSent: false };
      this.#proposedAt = -Infinity;
    }
    const wanted = this.#wanted;
    if (wanted.isSent) return true;
    // The other replicas need about as long for their digests as this one. Those that missed a comparison will miss the next, too.
    const isFirst = (this.#rounds.at(-2)?.slot ?? 0) < wanted.slot;
    if (this.#digests.isBusy && isFirst) wanted.until = now + confirmationMs + this.#digests.lastMs;
    this.#proposeWhenDue(now);
    return (wanted.isSent = now >= wanted.until);
  }

  /** Whether the snapshot of this slot must replace the state, even if it is older. */
  needs(slot: number): boolean {
    return slot >= (this.#repair?.slot ?? Infinity);
  }

  /** A part of a snapshot has arrived. A repair must not ask for a newer one now, which would replace it at its source. */
  partArrived(): void {
    if (this.#repair !== undefined) this.#repair.askedAt = this.#options.nowMs();
  }

  /**
   * A snapshot has replaced the state. A replica that differed stays silent until it agrees at a slot after `appliedSlot`,
   * which it had reached before.
   */
  installed(slot: number, appliedSlot: number): void {
    this.#digests.abandon();
    this.#rounds = [];
    this.#postponed = undefined;
    this.#firstSlot = Math.max(slot, appliedSlot + 1);
    if (!this.needs(slot)) return;
    this.#repair = undefined;
    this.#repairedAt = [...this.#repairedAt.slice(1 - maxRepairs), this.#options.nowMs()];
    this.#judged = appliedSlot + 1;
    this.doubt ??= this.#replica.halted ? undefined : this.#failure("this node has taken the state of another one");
  }

  close(): void {
    this.#digests.abandon();
  }

  #compare(slot: number, isEarlier: boolean): void {
    const { node, nowMs, trustedNode } = this.#options;
    const last = this.#rounds.at(-1);
    this.#comparedAt = nowMs();
    if (this.#replica.halted !== undefined || this.#repair !== undefined || last?.slot === slot) return;
    const round = new Round(slot, node, this.#snapshots.voters(), trustedNode);
    round.isEarlier = isEarlier;
    const isReplay = last?.reports.has(node) === true;
    if (!(isReplay ? this.#digests.hasTime : this.#digests.canBegin)) return void (this.#postponed = round);
    // The newest comparison of a replay covers the most commands. But it may have no reports, so the one before it continues, too.
    this.#digests.abandon(1);
    this.#begin(round);
  }

  #begin(round: Round): void {
    const { machine } = this.#replica;
    this.#postponed = undefined;
    this.#rounds = [...this.#rounds.slice(1 - keptRounds), round];
    round.migrations = machine.migrations ?? 0;
    this.#digests.begin(
      round.isEarlier,
      (digest) => {
        const { awaitsReplay } = round;
        round.own = digest;
        this.#judge(round);
        if (awaitsReplay) this.#snapshots.writeIfDue();
      },
      (failure) => this.#snapshots.failed(new MachineError(machine.name, "snapshot", failure)),
    );
  }

  #judge(round: Round): void {
    const { verdict, slot } = round;
    const { trustedNode, nowMs } = this.#options;
    if (verdict?.kind === "agrees" && round.isDisputed) this.settledSlot = Math.max(this.settledSlot, slot);
    if (verdict === undefined || slot < this.#judged || this.#repair !== undefined) return;
    const isFirst = this.#judged === 0;
    this.#judged = slot;
    if (verdict.kind === "agrees") {
      // After an operator's decision, a restart must not find the earlier comparisons. After a migration, it may lack the earlier code.
      const isDecided = trustedNode !== undefined && this.#agreed === 0;
      const needsSnapshot = this.doubt !== undefined || isDecided || round.migrations > this.#confirmedMigrations;
      this.#confirmedMigrations = round.migrations;
      if (needsSnapshot) this.settledSlot = Math.max(this.settledSlot, slot);
      this.#agreed = slot;
      this.doubt = undefined;
      if (slot >= (this.#wanted?.slot ?? 0)) this.#wanted = undefined;
      if (needsSnapshot) this.#snapshots.write();
      return;
    }
    // The report that decides usually follows in a moment, and then this replica was never wrong.
    if (isFirst || this.doubt === undefined || verdict.kind === "differs")
      this.#alarmAt = nowMs() + (verdict.kind === "differs" ? 0 : againMs);
    this.doubt = this.#failure(verdict.why);
    if (verdict.kind === "differs") this.#repair = { ...newRepair(verdict.sources), round };
  }

  /** This waits for a tick, because in a replay the log has the report already. */
  #report(round: Round | undefined, now: number): void {
    if (round?.own === undefined || round.reports.has(this.#options.node)) return;
    if (now < (round.sentAt ?? -Infinity) + againMs) return;
    round.sentAt = now;
    this.#propose({ step: "digest", slot: round.slot, digest: round.own }, this.#snapshots.voters());
  }

  #proposeWhenDue(now: number): void {
    const { node, intervalMs, trustedNode } = this.#options;
    const { commandSlot } = this.#replica;
    const last = this.#rounds.at(-1);
    const awaitsSending =
      this.#wanted !== undefined && now < this.#wanted.until && (last?.slot ?? 0) < this.#wanted.slot;
    const isUrgent = this.#isDueForMigration(now) || awaitsSending || (trustedNode !== undefined && this.#agreed === 0);
    // The leader does not know that this replica has just started, or waits for a verdict.
    const isUnverified =
      isUrgent || this.doubt !== undefined || (this.#agreed === 0 && this.#judged < commandSlot && last === undefined);
    const hasChanged = commandSlot > (last?.slot ?? 0);
    const leastMs = this.doubt === undefined ? intervalMs : Math.min(intervalMs, againMs);
    const waitMs = isUnverified || hasChanged ? leastMs : idleIntervalMs;
    // A repaired replica is silent until its next comparison, which for a large state would be minutes away.
    const isRepaired = this.doubt !== undefined && (last?.slot ?? 0) < this.#judged;
    const pauseMs = isRepaired && this.#digests.canBegin ? 0 : this.#digests.lastMs / timeShare;
    const isDue = isUrgent || now >= this.#comparedAt + Math.max(waitMs, pauseMs);
    if (!isDue || (commandSlot === 0 && !isUrgent) || now < this.#proposedAt + Math.min(intervalMs, againMs)) return;
    // A replica that is behind would not see its own entry, and would make the others compute a digest each second.
    if (!awaitsSending && this.#snapshots.isBehind()) return;
    this.#proposedAt = now;
    this.#propose(
      { step: "compare", slot: snapshotForm, digest: this.#nonce },
      isUnverified ? this.#snapshots.voters() : [node],
    );
  }

  /**
   * The snapshot after a migration waits for a comparison, so one is due at once. Busy replicas miss it, so it is
   * repeated after twice the time until it confirms the migration.
   */
  #isDueForMigration(now: number): boolean {
    const { migrations = 0 } = this.#replica.machine;
    if (migrations > this.#migrated.count) {
      this.#migrated = { count: migrations, at: now };
      this.#proposedAt = -Infinity;
    }
    if (migrations === this.#confirmedMigrations || this.#digests.isBusy) return false;
    return now - this.#migrated.at >= 2 * (this.#comparedAt - this.#migrated.at);
  }

  #continueRepair(repair: Repair, now: number): void {
    // The others may have agreed before this replica had its digest. After too many repairs, only the report tells them of the difference.
    this.#report(repair.round, now);
    const isRefused = this.#repairedAt.length === maxRepairs && now < (this.#repairedAt[0] ?? 0) + hourMs;
    // The members may have changed since the comparison.
    const known = this.#others.filter((node) => repair.sources.includes(node));
    const sources = known.length > 0 ? known : this.#others;
    const source = sources[repair.fetches % sources.length];
    if (isRefused || source === undefined) return;
    // A replica that is behind would not see its own entry, and each new snapshot trims the logs that it still needs.
    const isLost = repair.slot === undefined && !this.#snapshots.isBehind();
    // A halted node that is no member gets no more of the log, so it would never see its entry either.
    const isOutside = repair.slot === undefined && !this.#snapshots.voters().includes(this.#options.node);
    if (now >= repair.askedAt + (isOutside ? idleIntervalMs : isLost ? againMs : askAgainMs)) {
      repair.askedAt = now;
      // The slot tells the leader's backup of the difference. A late report does not, and after a restart there is no new one.
      this.#propose({ step: "snapshot", slot: repair.round?.slot ?? 0 }, this.#snapshots.voters());
    }
    if (repair.slot === undefined || now < repair.fetchedAt + fetchAgainMs) return;
    repair.fetchedAt = now;
    repair.fetches += 1;
    this.#snapshots.fetch(source, repair.slot - 1);
  }

  #propose(check: Partial<Check> & Pick<Check, "step">, nodes: readonly number[]): void {
    const { node, propose } = this.#options;
    const entry = encodeCheck({ node, slot: 0, digest: 0, ...check });
    for (const each of nodes) propose(each, entry);
  }

  #hasStateOf({ slot }: Round): boolean {
    return this.#replica.commandSlot <= slot;
  }

  get #others(): readonly number[] {
    return this.#snapshots.voters().filter((node) => node !== this.#options.node);
  }

  #failure(why: string): MachineError {
    return new MachineError(this.#replica.machine.name, "comparison", why);
  }
}

function newRepair(sources: readonly number[]): Repair {
  return { sources, askedAt: -Infinity, fetchedAt: -Infinity, fetches: 0 };
}
