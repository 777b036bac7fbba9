/** The script of an executor's thread. It is the only thread of a node that runs the code of machines. */
import { Executor, invocationKind, type Turn } from "@synod/executor/internal";
import { messageOf } from "@synod/replica/internal";
import { RowReader } from "@synod/rows/internal/sqlite";
import { builtInMachines } from "@synod/workflows/internal";
import { performance } from "node:perf_hooks";
import { setTimeout } from "node:timers";
import { workerData } from "node:worker_threads";
import { importDefinitions } from "../definitions.ts";
import { shrinkAfterDeletes, shrinkHeap } from "../garbage.ts";
import { NodeClock } from "../node-clock.ts";
import { betweenTurns, progressField, type ExecutorMessage, type ExecutorSettings } from "./messages.ts";

/** The objects of machines may take this share of the heap. The rest is for the drafts of a large command, a new base, and a migration. */
const heapShare = 1 / 4;
/** The shortest time between two reports of figures. */
const figuresMs = 1000;
/** That time is also at least this many times as long as the last figures took. */
const figuresFactor = 200;
/** The file of rows is closed after this time without a turn. */
const readerMs = 1000;

const { modules, clock, port, progress, heapBytes }: ExecutorSettings = workerData;
const tell = (message: ExecutorMessage): void => port.postMessage(message);

function runs(kind: number): void {
  progress[progressField.count] = (progress[progressField.count] ?? 0) + 1;
  progress[progressField.isRunning] = kind;
}

let reader: RowReader | undefined;

function closeRows(): void {
  reader?.close();
  reader = undefined;
}

/** A file that was replaced takes its room for as long as it is open, and Windows does not even let it be replaced. */
const closing = setTimeout(closeRows, readerMs);

function openRows(place: string): RowReader {
  if (reader?.place !== place) closeRows();
  closing.refresh();
  return (reader ??= new RowReader(place));
}

const nowMs = performance.now.bind(performance);
const executor = new Executor(builtInMachines, await importDefinitions(modules), {
  wallClock: new NodeClock(clock).wallClock,
  // The user's module may replace these.
  nowMs,
  random: Math.random,
  heapBytes: heapBytes * heapShare,
  openRows,
  enter(kind, first, second) {
    runs(kind);
    if (kind === invocationKind.none) return;
    progress[progressField.invocation] = kind;
    progress[progressField.invocation + 1] = first;
    progress[progressField.invocation + 2] = second;
  },
});

let reported = "";

/** Such as the rejection of a promise that a command has started. It cannot have changed a machine. */
function reportStray(failure: unknown): void {
  const what =
    failure instanceof Error
      ? String(failure.stack).split("\n", 2).join(",").replaceAll(/\s+/g, " ")
      : messageOf(failure);
  if (what === reported) return;
  reported = what;
  tell({
    notice: `a machine started work that failed after its call with ${what}; the call did not fail, so make that code synchronous`,
  });
}

let figures: "told" | "pausing" | "outdated" = "told";

/** Tells them at once, because the next call may end this thread; or else when the pause is over. */
function tellFigures(): void {
  if (figures !== "told") return void (figures = "outdated");
  const startMs = nowMs();
  const message = { figures: executor.takeFigures(), failedBegins: executor.failedBegins };
  tell(message);
  if (message.figures === undefined) return;
  figures = "pausing";
  const endPause = (): void => {
    const isOutdated = figures === "outdated";
    figures = "told";
    if (isOutdated) tellFigures();
  };
  setTimeout(endPause, Math.max(figuresMs, figuresFactor * (nowMs() - startMs)));
}

const noteSize = shrinkAfterDeletes();

process.on("uncaughtException", reportStray).on("unhandledRejection", reportStray);
port.on("message", (turn: Turn) => {
  try {
    runs(invocationKind.none);
    // After damage, a new file has the name of the old one.
    if (turn.isFresh) closeRows();
    const result = executor.turn(turn);
    progress[progressField.invocation] = invocationKind.none;
    port.postMessage({ result } satisfies ExecutorMessage, [result.batch.buffer as ArrayBuffer]);
    if (turn.epoch > 0) tellFigures();
    if (turn.isFed) noteSize(executor.sizeBytes);
    runs(betweenTurns);
  } catch (failure) {
    tell({ failure });
  }
});
// The imports have left as much garbage as objects, and a follower's executor allocates too little to collect it.
shrinkHeap();
tell({ code: executor.code });
