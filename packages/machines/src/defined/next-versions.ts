/** Decides when the next version of a machine may begin, and says why it does not. None of this is part of the replicated state. */
import { messageOf, type DueCommand, type DueHost, type NodeFacts } from "@synod/replica/internal";
import type { ByteWriter } from "@synod/wire";
import { encodeActivate, type RunningVersion } from "./calls.ts";
import { TriedChange } from "./change.ts";
import type { MachineDefinition } from "./definition.ts";
import { firstState, type MachineState } from "./running-machine.ts";
import { factOf, hasFailed, type Versions } from "./versions.ts";

interface Host {
  readonly wallClock: () => number;
  readonly failed: (message: string) => void;
}

/** A trial that has passed is repeated after this time, or later if that keeps it within its share of the replica's time. */
const againMs = 1000;
const timeShare = 0.005;

/** Why a version cannot begin, or until when its trial counts as passed. */
type Trial = { readonly why: string } | { readonly why?: undefined; readonly untilMs: number };

export class NextVersions {
  readonly #versions: Versions;
  readonly #host: Host;
  /** The versions that this node has tried to begin after the running one. */
  readonly #trials = new Map<MachineDefinition, Trial>();
  /** The facts of the members at the last look. */
  #members: DueHost["members"] = [];

  constructor(versions: Versions, host: Host) {
    this.#versions = versions;
    this.#host = host;
  }

  /** Tells other nodes of the versions whose `initial` or `migrate` has failed on this one. */
  get facts(): NodeFacts {
    const failed = [...this.#trials].filter(([, { why }]) => why !== undefined);
    return failed.length === 0 ? {} : { failed: failed.map(([{ name, version }]) => factOf(name, version)) };
  }

  *due(states: ReadonlyMap<string, MachineState>, { members, nowMs }: DueHost): Generator<DueCommand, undefined> {
    this.#members = members;
    for (const name of this.#versions.names) {
      const state = states.get(name);
      const running = state?.version ?? 0;
      const next = this.#versions.next(name, running, members);
      if (next === undefined || !this.#passes(next, state, nowMs)) continue;
      // This node may have the corrected code before the others, whose replicas would then differ from its own.
      if (members.some((facts) => hasFailed(facts, name, next.version))) continue;
      const write = (command: ByteWriter): void => encodeActivate(command, name, running, next.version);
      yield { name: `version ${next.version} of ${name}`, afterMs: 0, write };
    }
    return undefined;
  }

  /** Why the cluster does not run a version yet. */
  obstacleTo(name: string, version: number): RunningVersion["obstacle"] {
    const failure = [...this.#trials].find(([code, { why }]) => code.name === name && why !== undefined)?.[1].why;
    return { reason: failure ?? this.#versions.whyNot(name, version, this.#members), isFinal: failure !== undefined };
  }

  failedToBegin(next: MachineDefinition, old: MachineState | undefined, failure: unknown): void {
    const reason = `${old ? "migrate" : "initial"} failed: ${messageOf(failure)}; correct it, and start the nodes again`;
    this.#trials.set(next, { why: reason });
    this.#host.failed(`version ${next.version} of the machine ${next.name} cannot begin: ${reason}`);
  }

  /** Called when a version begins or a snapshot replaces the state. */
  forgetTrials(): void {
    this.#trials.clear();
  }

  /**
   * Tries `initial` or `migrate` without any effect. If it failed in the log, the corrected code would succeed in
   * the same slot after a restart, and the later commands would run with another version than before.
   * It may fail only for some states, so a node that has passed tries again while the version waits.
   */
  #passes(next: MachineDefinition, old: MachineState | undefined, nowMs: number): boolean {
    const last = this.#trials.get(next);
    if (last?.why !== undefined) return false;
    if (last !== undefined && nowMs < last.untilMs) return true;
    const sinceMs = this.#host.wallClock();
    try {
      firstState(next, old, new TriedChange())[1].prepare();
    } catch (failure) {
      this.failedToBegin(next, old, failure);
      return false;
    }
    this.#trials.set(next, { untilMs: nowMs + Math.max(againMs, (this.#host.wallClock() - sinceMs) / timeShare) });
    return true;
  }
}
