/** For unit tests: an executor that is always in charge, in the caller's thread. Each of its batches is chosen at once. */
import type { BuiltInMachine, MachineDefinition, Need } from "@synod/machines/internal";
import { MemoryRows, ReplicaRows, type RowStore } from "@synod/rows/internal";
import { ByteReader, ByteWriter } from "@synod/wire";
import { Executor } from "./executor.ts";
import { encodeClaim, encodePart, MachineData } from "./batches/machine-data.ts";
import type { ExecutorHost, Turn, TurnResult } from "./turn.ts";

type Clocks = Pick<ExecutorHost, "wallClock" | "nowMs">;

export interface TestRows {
  /** It must have a `place`. By default, the rows are in memory. */
  readonly store?: RowStore;
  readonly cacheBytes?: number;
}

export interface TestTurn extends TurnResult {
  /** One for each request that it has taken. */
  readonly replies: readonly Uint8Array[];
}

export class TestNode<BuiltInFigures extends object = object> {
  readonly data: MachineData;
  readonly #cacheBytes: number | undefined;
  readonly #builtIn: readonly BuiltInMachine<BuiltInFigures>[];
  readonly #clocks: Clocks;
  readonly #quotaBytes: number;
  #executor: Executor<BuiltInFigures>;
  #isFresh = true;
  #turns = 0;
  /** There is no other node that could have this code. */
  readonly #unmet: Need[] = [];

  constructor(
    builtIn: readonly BuiltInMachine<BuiltInFigures>[],
    machines: readonly MachineDefinition[],
    clocks: Clocks,
    quotaBytes: number,
    { store = new MemoryRows("memory"), cacheBytes }: TestRows = {},
  ) {
    this.data = new MachineData(new ReplicaRows(store));
    this.#cacheBytes = cacheBytes;
    this.#builtIn = builtIn;
    this.#clocks = clocks;
    this.#quotaBytes = quotaBytes;
    this.#executor = this.#takeCharge(machines);
  }

  get executor(): Executor<BuiltInFigures> {
    return this.#executor;
  }

  /** The next executor has only what was chosen. */
  restart(machines: readonly MachineDefinition[]): void {
    this.#executor = this.#takeCharge(machines);
    this.#isFresh = true;
  }

  /** @param isChosen false drops the batch, so that the executor must forget it */
  turn(
    { requests, reads, aborts = [] }: Pick<Turn, "requests" | "reads"> & Partial<Pick<Turn, "aborts">>,
    isChosen = true,
  ): TestTurn {
    const data = this.data;
    const isFresh = this.#isFresh;
    const { epoch } = data;
    const feed = { isFresh, feed: isFresh ? data.feed : [], isFed: true };
    const terms = {
      epoch,
      quotaBytes: this.#quotaBytes,
      rowLimitBytes: this.#quotaBytes,
      place: data.rows.store.place,
      unmet: this.#unmet,
      aborts,
    };
    const result = this.#executor.turn({ ...feed, ...terms, requests, reads });
    const { batch: bytes, lacks } = result;
    this.#isFresh = !isChosen;
    this.#unmet.push(...lacks);
    const part = { epoch, number: data.parts + 1, isLast: true, bytes };
    if (bytes.length > 0 && isChosen) this.#apply((command) => encodePart(command, part));
    // Like a real store, this one lags behind by some turns.
    data.rows.commitIfDue(100 * this.#turns++);
    const replies = data.takeReplies().map(({ reply }) => reply);
    return { ...result, replies, wakeInMs: lacks.length > 0 ? 0 : result.wakeInMs };
  }

  #takeCharge(machines: readonly MachineDefinition[]): Executor<BuiltInFigures> {
    this.#apply((command) => encodeClaim(command, this.data.epoch, 1));
    return new Executor(this.#builtIn, machines, {
      ...this.#clocks,
      random: Math.random,
      heapBytes: Infinity,
      openRows: () => this.data.rows.store,
      cacheBytes: this.#cacheBytes,
      enter: () => undefined,
    });
  }

  #apply(write: (command: ByteWriter) => void): void {
    const command = new ByteWriter();
    write(command);
    this.data.apply(new ByteReader(command.view()));
  }
}
