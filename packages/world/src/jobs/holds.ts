/** Learns from the chosen commands and their answers which instances have taken a job or a run. It never looks into a machine. */
import type { Assignment, WorkerReport } from "@synod/jobs/internal";
import { readCallName, readOutcome } from "@synod/machines/internal";
import { readValue } from "@synod/values/internal";
import { ByteReader } from "@synod/wire";
import type { ChosenBatch, Judge } from "../machines/executions.ts";

/** An instance has taken a task, or has given it back. */
interface Move {
  readonly instance: number;
  readonly isRelease: boolean;
}

export class Holds implements Judge {
  readonly #reached: (name: string) => void;
  /** By the ids of the tasks. */
  readonly #moves = new Map<string, Move[]>();
  /** The last term of each lease. */
  readonly #terms = new Map<number, number>();

  /** @param reached gets `kept` if a task goes on after its lease has expired, and `late` if its result counts then */
  constructor(reached: (name: string) => void) {
    this.#reached = reached;
  }

  chosen({ calls }: ChosenBatch): void {
    for (const { bytes, reply } of calls) {
      const call = new ByteReader(bytes, 1);
      if (reply === undefined || readCallName(call).name !== "work") continue;
      const outcome = readOutcome(new ByteReader(reply));
      // These are the types of the command.
      if ("answer" in outcome) this.#worked(readValue(call) as WorkerReport, outcome.answer as Assignment);
    }
  }

  /** Returns a function that says whether the instance has given the task back, or another has taken it, since it last took it. */
  watch(id: string, instance: number): () => boolean {
    const moves = this.#movesOf(id);
    const from = moves.findLastIndex((move) => move.instance === instance && !move.isRelease) + 1;
    return () => moves.slice(from).some((move) => move.isRelease || move.instance !== instance);
  }

  #worked({ instance, lease, news }: WorkerReport, { term, gone, tasks }: Assignment): void {
    const hasExpired = (this.#terms.get(lease) ?? term) !== term;
    this.#terms.set(lease, term);
    for (const [id, hold, outcome] of news) {
      if (gone.includes(hold)) continue;
      if (outcome === "released") this.#movesOf(id).push({ instance, isRelease: true });
      else if (hasExpired) this.#reached(outcome === "kept" ? "kept" : "late");
    }
    for (const { id } of tasks) this.#movesOf(id).push({ instance, isRelease: false });
  }

  #movesOf(id: string): Move[] {
    const moves = this.#moves.get(id) ?? [];
    this.#moves.set(id, moves);
    return moves;
  }
}
