/** A client that sends transactions to a store that is often full. If there is no room for one, it tries again and again. */
import { run, type Routine } from "@synod/calls/internal";
import { StoreError, type Operation, type Transaction, encodePagedTransaction } from "@synod/store/internal";
import { ByteWriter } from "@synod/wire";
import type { Tally } from "../../base/tally.ts";
import type { QuotaChecker } from "../../check/quota.ts";
import type { Calls } from "../../protocol.ts";
import { ProcessCaller, type ProcessCallerOptions } from "../stores/process-caller.ts";
import { isExpected, StoreCalls } from "../stores/store-calls.ts";
import { drawExchange, drawTransaction } from "../stores/transactions.ts";

const maxAttempts = 3;
const encoder = new TextEncoder();

export interface FillingCallerOptions extends ProcessCallerOptions {
  readonly checker: QuotaChecker;
  readonly watchedSession: (session: Calls) => Calls;
  readonly reached: Tally;
}

export class FillingCaller extends ProcessCaller {
  satisfied = false;
  readonly #options: FillingCallerOptions;
  readonly #calls: StoreCalls;
  #sent = 0;

  constructor(options: FillingCallerOptions) {
    super(options);
    this.#options = options;
    this.#calls = new StoreCalls(options.watchedSession(this.process.session));
  }

  get waitsFor(): string {
    return `${this.name} waits for the answer to a transaction`;
  }

  begin(): void {
    this.satisfied = this.isFinishing;
    if (this.satisfied) return;
    const failed = (failure: unknown): void => {
      if (!isExpected(failure)) throw failure;
      this.begin();
    };
    this.after(this.surroundings.randomness.integer(0, 30), () => run(this.#insist(), () => this.begin(), failed));
  }

  *#insist(): Routine<void> {
    const { randomness } = this.surroundings;
    const value = new Uint8Array(randomness.integer(0, 20));
    const transaction = randomness.chance(0.7)
      ? drawExchange(randomness, value)
      : withoutRanges(drawTransaction(randomness, { leases: [], revision: 0, value }));
    for (let attempt = 0; attempt < maxAttempts; attempt++) if (yield* this.#fits(transaction)) return;
    this.#options.reached.count("transactions-full-again");
  }

  *#fits(drawn: Transaction): Routine<boolean> {
    // This comparison always holds. It makes the bytes of the transaction unique.
    const key = encoder.encode(`${this.surroundings.address}.${(this.#sent += 1)}`);
    const transaction: Transaction = {
      ...drawn,
      compare: [{ key, target: "version", is: "equal", operand: 0 }, ...drawn.compare],
    };
    const command = new ByteWriter();
    encodePagedTransaction(command, transaction);
    let isRefused = false;
    try {
      yield* this.#calls.transact(transaction);
    } catch (failure) {
      if (!(failure instanceof StoreError)) throw failure;
      isRefused = failure.reason === "noSpace";
    }
    this.#options.checker.isTold(command.view(), isRefused);
    return !isRefused;
  }
}

/** A full store drops its history, so the model cannot know which revisions a range may read. */
function withoutRanges({ compare, success, failure }: Transaction): Transaction {
  const writes = (operations: readonly Operation[]): readonly Operation[] =>
    operations
      .filter(({ kind }) => kind !== "range")
      .map((each) => (each.kind === "transaction" ? { ...each, transaction: withoutRanges(each.transaction) } : each));
  return { compare, success: writes(success), failure: writes(failure) };
}
