/** What a replica's thread and the thread that writes its rows tell each other, and the writer's side of that. */
import { RowsDamaged } from "@synod/rows/internal";
import { RowWriter, type RowsFailure, type WriterTask } from "@synod/rows/internal/sqlite";
import { StorageError } from "@synod/storage";
import { setTimeout } from "node:timers";
import type { MessagePort } from "node:worker_threads";

/** The scrub begins after a start, reads a few rows at a time, and rests after the last one. */
const scrubPausesMs = { first: 10_000, step: 100, rest: 3_600_000 };

export interface WriterSettings {
  readonly port: MessagePort;
  /** Counts the answers, so that the replica's thread can wait for one outside its event loop. */
  readonly answers: Int32Array;
}

/** An error loses its class and its fields in a message. */
interface PlainFailure {
  readonly reason: StorageError["reason"] | "damage";
  readonly where: string;
  readonly detail: string;
}

/** The answer to the next task, or else what the scrub has found in a file. */
export type WriterMessage =
  | { readonly failure: PlainFailure | undefined }
  | { readonly damage: string; readonly path: string };

export function failureFrom({ reason, where, detail }: PlainFailure): RowsFailure {
  return reason === "damage" ? new RowsDamaged(detail) : new StorageError(reason, where, detail);
}

function plainOf(failure: RowsFailure): PlainFailure {
  if (failure instanceof RowsDamaged) return { reason: "damage", where: "", detail: failure.message };
  const { reason, where, message } = failure;
  return { reason, where, detail: message.slice(`${where}: `.length) };
}

export function serveTasks({ port, answers }: WriterSettings): void {
  const writer = new RowWriter();
  const tell = (message: WriterMessage): void => port.postMessage(message);
  let path = "";
  port.on("message", (task: WriterTask) => {
    const failure = writer.run(task);
    if (task.kind === "open" || task.kind === "commit") path = task.path;
    tell({ failure: failure && plainOf(failure) });
    Atomics.add(answers, 0, 1);
    Atomics.notify(answers, 0);
  });
  const scrub = (): void => {
    const outcome = writer.scrub();
    // The next commit or sync gets any other failure.
    if (outcome instanceof RowsDamaged) tell({ damage: outcome.message, path });
    setTimeout(scrub, outcome === false ? scrubPausesMs.step : scrubPausesMs.rest).unref();
  };
  setTimeout(scrub, scrubPausesMs.first).unref();
}
