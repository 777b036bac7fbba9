/** Decides when the next version of a machine may begin, and says why it does not. None of this is part of the replicated state. */
import { messageOf, type DueCommand, type DueHost, type NodeFacts } from "@synod/replica/internal";
import type { ByteWriter } from "@synod/wire";
import { encodeActivate, type RunningVersion } from "./calls.ts";
import { TriedChange } from "./change.ts";
import type { MachineDefinition } from "./definition.ts";
import { firstState, type MachineState } from "./running-machine.ts";
import { factOf, hasFailed, type Versions } from "./versions.ts";

export class NextVersions {
  readonly #versions: Versions;
  readonly #failed: (message: string) => void;
  /** For each version that this node has tried to begin after the running one, why that failed. */
  readonly #trials = new Map<MachineDefinition, string | undefined>();
  /** The facts of the members at the last look. */
  #members: DueHost["members"] = [];

  constructor(versions: Versions, failed: (message: string) => void) {
    this.#versions = versions;
    this.#failed = failed;
  }

  /** Tells other nodes of the versions whose `initial` or `migrate` has failed on this one. */
  get facts(): NodeFacts {
    const failed = [...this.#trials].filter(([, why]) => why !== undefined);
    return failed.length === 0 ? {} : { failed: failed.map(([{ name, version }]) => factOf(name, version)) };
  }

  *due(states: ReadonlyMap<string, MachineState>, members: DueHost["members"]): Generator<DueCommand, undefined> {
    this.#members = members;
    for (const name of this.#versions.names) {
      const state = states.get(name);
      const running = state?.version ?? 0;
      const next = this.#versions.next(name, running, members);
      if (next === undefined || this.#whyFails(next, state) !== undefined) continue;
      // This node may have the corrected code before the others, whose replicas would then differ from its own.
      if (members.some((facts) => hasFailed(facts, name, next.version))) continue;
      const write = (command: ByteWriter): void => encodeActivate(command, name, running, next.version);
      yield { name: `version ${next.version} of ${name}`, afterMs: 0, write };
    }
    return undefined;
  }

  /** Why the cluster does not run a version yet. */
  obstacleTo(name: string, version: number): RunningVersion["obstacle"] {
    const failure = [...this.#trials].find(([code, why]) => code.name === name && why !== undefined)?.[1];
    return { reason: failure ?? this.#versions.whyNot(name, version, this.#members), isFinal: failure !== undefined };
  }

  failedToBegin(next: MachineDefinition, old: MachineState | undefined, failure: unknown): void {
    const reason = `${old ? "migrate" : "initial"} failed: ${messageOf(failure)}; correct it, and start the nodes again`;
    this.#trials.set(next, reason);
    this.#failed(`version ${next.version} of the machine ${next.name} cannot begin: ${reason}`);
  }

  /** Called when a version begins or a snapshot replaces the state. */
  forgetTrials(): void {
    this.#trials.clear();
  }

  /**
   * Tries `initial` or `migrate` once without any effect. If it failed in the log, the corrected code would succeed in
   * the same slot after a restart, and the later commands would run with another version than before.
   */
  #whyFails(next: MachineDefinition, old: MachineState | undefined): string | undefined {
    if (this.#trials.has(next)) return this.#trials.get(next);
    try {
      firstState(next, old, new TriedChange())[1].prepare();
      this.#trials.set(next, undefined);
    } catch (failure) {
      this.failedToBegin(next, old, failure);
    }
    return this.#trials.get(next);
  }
}
