/** Waits for a change of members as long as the copy of the state to the new node advances. */
import { type CallOptions, ChangeRefused, Timeout } from "@synod/calls/internal";
import { performance } from "node:perf_hooks";
import { clearInterval, setInterval } from "node:timers";
import type { RoleState } from "../status.ts";
import { NotAnswered } from "./errors.ts";

export interface CopyProgress {
  /** The slots that the new node has applied, and those that it knows to be chosen. */
  readonly slot: number;
  readonly knownSlot: number;
  /** The part of a snapshot that it has received, and its size; 0 while it receives none. */
  readonly fetchedBytes: number;
  readonly sizeBytes: number;
}

export interface JoiningOptions extends CallOptions {
  /** Called about once a second. Without `deadlineMs`, the change fails only after 30 seconds without progress. */
  readonly onProgress?: (progress: CopyProgress) => void;
}

/** A node does not answer while it installs a snapshot, which is at least this fast. */
const installedBytesPerMs = 4096;

/** A halted replica fetches snapshots again and again. The first ones may help, if it lacks only the code of an old version. */
const maxUselessSnapshots = 3;

/** @param rolesOfNew asks the new node for its status */
export async function whileCopying<Done>(
  change: (options: CallOptions) => Promise<Done>,
  rolesOfNew: () => Promise<readonly RoleState[]>,
  { onProgress, ...options }: JoiningOptions = {},
  time = { setInterval, clearInterval, performance: { now: () => performance.now() } },
): Promise<Done> {
  let last = "";
  /** The copy counts as advancing until this time. */
  let advancesUntil = 0;
  /** Set while the replica of the new node cannot run. */
  let halt: { readonly why: string; readonly isFinal: boolean } | undefined;
  const look = async (): Promise<void> => {
    const status = (await rolesOfNew()).find(({ role }) => role === "learner")?.report?.status;
    if (status === undefined) return;
    const [slot = 0, knownSlot = 0, fetchedBytes = 0, sizeBytes = 0] = [
      "delivered",
      "known",
      "fetchedBytes",
      "incomingBytes",
    ].map((name) => Number(status[name] ?? 0));
    const isFinal = Number(status["snapshotsInstalled"]) >= maxUselessSnapshots;
    halt = status["halted"] === true ? { why: String(status["machineFailure"]), isFinal } : undefined;
    if (last !== "" && last !== `${slot} ${fetchedBytes}`)
      advancesUntil = time.performance.now() + sizeBytes / installedBytesPerMs;
    last = `${slot} ${fetchedBytes}`;
    onProgress?.({ slot, knownSlot, fetchedBytes, sizeBytes });
  };
  const timer = time.setInterval(() => void look().catch(warnUnlessSilent), 1000);
  try {
    for (;;) {
      const since = time.performance.now();
      try {
        return await change(options);
      } catch (failure) {
        const refusal = failure instanceof ChangeRefused ? failure.refusal : undefined;
        const isAboutCopy =
          failure instanceof Timeout ||
          refusal === "the new node has not answered" ||
          refusal === "the new node has not caught up in time";
        if (!isAboutCopy) throw failure;
        if (options.deadlineMs === undefined && advancesUntil >= since && halt?.isFinal !== true) continue;
        throw halt === undefined ? failure : new ChangeRefused({ reason: `the new node has halted: ${halt.why}` });
      }
    }
  } finally {
    time.clearInterval(timer);
  }
}

/** The change goes on, also if `onProgress` throws. */
function warnUnlessSilent(failure: unknown): void {
  if (!(failure instanceof NotAnswered))
    process.emitWarning(`the progress cannot be reported: ${String(failure)}`, "SynodWarning");
}
