/** The workflows of versions 1 and 2, which were objects, as far as the conversion reads them. */
import { partsOfKey } from "../machine/history.ts";
import type { Checked, FailedStep, HistoryEntry, RunName, RunState } from "../machine/history.ts";
import type { StepOutcome, StoredSignal } from "../machine/history.ts";

export interface EarlierStep {
  readonly startedAt: number;
  readonly revision: number;
  readonly failures?: number | undefined;
  readonly lastError?: string | undefined;
  /** When its sleep, timeout or backoff ends. */
  readonly until?: number | undefined;
  readonly outcome?: StepOutcome | undefined;
  /** The place of its last arrival among all news of the run. */
  readonly order?: number | undefined;
  readonly names?: readonly string[] | undefined;
  readonly child?: string | undefined;
  readonly lacksId?: boolean | undefined;
}

/** A run of version 2. */
export interface EarlierRun {
  readonly id: string;
  /** It ends with "-" and the number of the run. */
  readonly token: string;
  readonly input: string;
  readonly checked?: Checked | undefined;
  /** The code whose schema has accepted the input, and the output of that schema if it differs. */
  readonly checkedBy?: string | undefined;
  readonly output?: string | undefined;
  readonly startedBy?: string;
  readonly startedAt: number;
  readonly endedAt?: number | undefined;
  readonly state: RunState;
  /** The id of its job, or empty. */
  readonly job: string;
  /** The number of its reports. No step began before the first. */
  readonly revision: number;
  /** See `decodeEarlierEntry`. The input is not among them. */
  readonly history: readonly string[];
  /** By their keys, in the order in which they were opened. */
  readonly open: Readonly<Record<string, EarlierStep>> | undefined;
  readonly starts?: number;
  /** The open steps that have news, except for waits. */
  readonly arrived?: ReadonlySet<string> | undefined;
  readonly listening?: ReadonlySet<string> | undefined;
  readonly signals?: readonly StoredSignal[] | undefined;
  readonly news?: number;
  readonly cancel?: { readonly children: readonly RunName[] };
  readonly parents?: readonly (RunName & { readonly token: string; readonly key: string })[] | undefined;
  readonly sizeBytes: number;
  readonly outcome?: StepOutcome | undefined;
  readonly failure?: { readonly steps: readonly FailedStep[]; readonly code: string } | undefined;
  readonly pause?: string | undefined;
  readonly pauses?: number;
  readonly pausedBy?: readonly string[] | undefined;
  /** Resumes or forgets it. */
  readonly timer?: number | undefined;
}

/** Version 1 gave each signal to a wait at once, so `arrived` has waits, too. It kept no order of news, and knew one failed step. */
interface FirstRun extends Omit<EarlierRun, "history" | "signals"> {
  readonly journal: readonly string[];
  readonly signals?: readonly Pick<StoredSignal, "name" | "value">[] | undefined;
  readonly failedStep?: FailedStep | undefined;
}

export interface EarlierWorkflow {
  /** In the order of their starts. */
  readonly runs: ReadonlyMap<string, EarlierRun | FirstRun>;
  readonly counts: Readonly<Record<RunState, number>>;
  readonly started: number;
  readonly keepMs: number;
  /** From version 2 on: each version of the function with the one before it, in the order of their first deploys. */
  readonly codes?: ReadonlyMap<string, string>;
  readonly lastCode?: string;
  readonly pauses?: ReadonlyMap<string, number>;
}

export type EarlierWorkflows = ReadonlyMap<string, EarlierWorkflow>;

export function decodeEarlierEntry(entry: string): HistoryEntry {
  const end = entry.indexOf("\n");
  const [key, startedAt, durationMs, rare] = JSON.parse(entry.slice(0, end));
  return { key, startedAt, endedAt: startedAt + durationMs, value: entry.slice(end + 1), ...rare };
}

export function isWait(key: string): boolean {
  return partsOfKey(key).kind === "signal";
}

export function inVersion2(run: EarlierRun | FirstRun): EarlierRun {
  if (!("journal" in run)) return run;
  const open = { ...run.open };
  const signals: StoredSignal[] = [];
  let order = 0;
  for (const key of run.arrived ?? []) {
    const step = open[key];
    if (step === undefined) continue;
    order += 1;
    const value = isWait(key) ? (step.outcome?.value ?? "") : "";
    // The wait may have lost a race, so its signal is stored again.
    if (value !== "") signals.push({ name: partsOfKey(key).name, value, order });
    open[key] = value === "" ? { ...step, order } : { ...step, outcome: undefined };
  }
  for (const { name, value } of run.signals ?? []) signals.push({ name, value, order: ++order });
  return {
    ...run,
    history: run.journal,
    open,
    arrived: new Set([...(run.arrived ?? [])].filter((key) => !isWait(key))),
    listening: new Set(Object.keys(open).filter(isWait)),
    signals,
    news: order,
    failure: run.failedStep && { steps: [run.failedStep], code: "" },
  };
}
