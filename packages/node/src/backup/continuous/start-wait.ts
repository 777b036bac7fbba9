/**
 * A node that starts holds its clients until it agrees with its backup. If the backup has writes that the node lacks, it would
 * serve old data, and give out revisions and lock tokens again.
 */
import { performance } from "node:perf_hooks";
import { pause } from "../../pause.ts";
import type { Disagreement } from "./own-backup.ts";

export interface Starting {
  /** Compares the node with its backup. Resolves with undefined if the target fails. */
  readonly compare: () => Promise<{ readonly found: Disagreement | undefined } | undefined>;
  readonly leads: () => Promise<boolean>;
  readonly holdClients: (holds: boolean) => void;
  readonly tell: (what: string) => void;
}

/** A node waits this long for its target, which must not stop the cluster by failing. */
const targetMs = 3000;
/** A disagreement is reported when it has lasted this long. */
const lastingMs = 5000;
const maxPauseMs = 1000;

export class StartWait {
  /** Why the node does not serve yet. */
  why: string | undefined = "it compares its data with its backup";
  /** Whether it has waited so long that an operator must act. */
  isRefusing = false;

  /** Resolves when the node agrees with its backup, or is stopped. */
  async untilAgreed({ compare, leads, holdClients, tell }: Starting, stop: AbortSignal): Promise<void> {
    let found: Disagreement | undefined;
    let told: string | undefined;
    const wait = (why: string | undefined): void => {
      if ((why === undefined) !== (this.why === undefined)) holdClients(why !== undefined);
      this.why = why;
    };
    const serveUnlessKnown = (): void => (found === undefined && !stop.aborted ? wait(undefined) : undefined);
    void pause(targetMs, stop).then(serveUnlessKnown);
    for (const since = performance.now(); ;) {
      const compared = await compare();
      if (stop.aborted) return;
      if (compared === undefined) serveUnlessKnown();
      else if ((found = compared.found) === undefined) break;
      const waitedMs = performance.now() - since;
      if (found !== undefined) wait(found.why);
      // A follower that is behind is no reason for an alarm.
      if (found !== undefined && waitedMs >= lastingMs && (!found.isBehind || (await leads()))) {
        if (told !== found.why) tell(`waits: ${(told = found.why)}`);
        this.isRefusing = true;
      }
      await pause(compared === undefined ? maxPauseMs : Math.min(maxPauseMs, 20 + waitedMs / 10), stop);
    }
    this.isRefusing = false;
    wait(undefined);
  }
}
