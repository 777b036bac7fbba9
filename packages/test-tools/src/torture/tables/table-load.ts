/** Clients that transfer money and rewrite ballast, and the audit of each node's tables. */
import { ChangeRefused, NoQuorum, Overloaded, SessionExpired, Timeout } from "@synod/calls/internal";
import type { CallOptions, ClientOf } from "@synod/calls/internal";
import type { RemoteCluster } from "@synod/client";
import { membersOf } from "@synod/client/internal/prompt";
import type { Randomness } from "@synod/world/internal";
import { until, wait } from "../until.ts";
import { batchBytes, batchOf, digestOf } from "./ballast.ts";
import { accountCount, bank, type Entry, type Transfer } from "./bank.ts";
import { faultOfBooks, type Books } from "./books.ts";

export interface TableTally {
  transfers: number;
  /** Transfers with an unknown outcome. */
  unanswered: number;
  /** How often all tables of a node were read and found right. */
  audits: number;
}

const payers = 4;
const mostPauseMs = 50;
const rewritePauseMs = 500;
const deadlineMs = 10_000;
/** How many batches are written at the same time, and are read by one query. */
const batchesAtOnce = 8;
/** The errors that faults may cause. Any other one is a violation. */
const outages = [NoQuorum, Timeout, Overloaded, SessionExpired, ChangeRefused];

export class TableLoad {
  readonly #cluster: RemoteCluster;
  readonly #bank: ClientOf<typeof bank>;
  readonly #randomness: Randomness;
  readonly #tally: TableTally;
  /** Aborts when the run ends. */
  readonly #stop: AbortSignal;
  readonly #sent = new Map<string, Transfer>();
  readonly #certain = new Set<string>();
  /** By batch: the last edition that was acknowledged. */
  readonly #editions: number[];

  constructor(
    { cluster, ballastBytes }: { readonly cluster: RemoteCluster; readonly ballastBytes: number },
    randomness: Randomness,
    tally: TableTally,
    stop: AbortSignal,
  ) {
    this.#cluster = cluster;
    this.#bank = cluster.clientOf(bank);
    this.#randomness = randomness;
    this.#tally = tally;
    this.#stop = stop;
    this.#editions = Array.from({ length: Math.ceil(ballastBytes / batchBytes) }, () => 0);
  }

  /** Writes all ballast. */
  async fill(): Promise<void> {
    for (const batches of this.#groups()) await Promise.all(batches.map((batch) => this.#write(batch)));
  }

  /** Works until the signal aborts. */
  async run(last: AbortSignal): Promise<void> {
    await Promise.all([this.#rewrite(last), ...Array.from({ length: payers }, () => this.#pay(last))]);
  }

  /** Rejects with the first contradiction. Queries read the file of the leader, so each member leads in turn. */
  async audit(): Promise<void> {
    const members = await this.#insist("the members", async () => membersOf((await this.#cluster.status()).roles));
    const digests = this.#editions.map((edition, batch) => digestOf(batchOf(batch, edition)));
    const known = { sent: this.#sent, certain: this.#certain, ballastRows: digests.length * batchOf(0, 0).length };
    for (const node of members) {
      const books = await this.#booksOf(node);
      const fault = faultOfBooks(books, known);
      if (fault !== undefined) throw new Error(`on node ${node}, ${fault}`);
      for (const { name } of books.ledger) this.#certain.add(name);
      for (const batches of this.#groups()) {
        const found = await this.#ask(node, (options) => this.#bank.digests(batches, options));
        const wrong = batches.find((batch, at) => found[at] !== digests[batch]);
        if (wrong !== undefined) throw new Error(`on node ${node}, batch ${wrong} of the ballast is not as written`);
      }
      this.#tally.audits += 1;
    }
  }

  async #pay(last: AbortSignal): Promise<void> {
    const draw = (most: number): number => this.#randomness.integer(0, most);
    while (!last.aborted) {
      const name = `t${this.#sent.size + 1}`;
      const transfer = { name, from: draw(accountCount - 1), to: draw(accountCount - 1), cents: draw(999) + 1 };
      this.#sent.set(name, transfer);
      const isAnswered = await this.#attempt((options) => this.#bank.transfer(transfer, options).then(() => true));
      if (isAnswered) this.#certain.add(name);
      this.#tally[isAnswered ? "transfers" : "unanswered"] += 1;
      await wait(draw(mostPauseMs), last);
    }
  }

  /** Leaves every second batch as it is, so that no write repairs a loss there. */
  async #rewrite(last: AbortSignal): Promise<void> {
    while (!last.aborted) {
      await this.#write(2 * this.#randomness.integer(0, Math.floor((this.#editions.length - 1) / 2)));
      await wait(rewritePauseMs, last);
    }
  }

  async #write(batch: number): Promise<void> {
    const edition = (this.#editions[batch] ?? 0) + 1;
    await this.#insist("a write of ballast", (options) =>
      this.#bank.fill({ batch, edition }, options).then(() => true),
    );
    this.#editions[batch] = edition;
  }

  async #booksOf(node: number): Promise<Books> {
    const summarize = () => this.#ask(node, (options) => this.#bank.summary(undefined, options));
    for (;;) {
      const summary = await summarize();
      const ledger = await this.#entriesOf(node, "ledger");
      const byPayer = await this.#entriesOf(node, "byPayer");
      // A transfer without an answer may have taken effect meanwhile.
      if ((await summarize()).counts.ledger === summary.counts.ledger) return { ...summary, ledger, byPayer };
    }
  }

  async #entriesOf(node: number, query: "ledger" | "byPayer"): Promise<readonly Entry[]> {
    const entries: Entry[] = [];
    let after: string | undefined;
    do {
      const from = after;
      const { rows, next } = await this.#ask(node, (options) => this.#bank[query](from, options));
      entries.push(...rows);
      after = next;
    } while (after !== undefined);
    return entries;
  }

  /** An answer counts only if the node has led before and after it. */
  #ask<Answer>(node: number, query: (options: CallOptions) => Promise<Answer>): Promise<Answer> {
    const leads = async (): Promise<boolean> => (await this.#cluster.status()).leader === node;
    return this.#insist(`an answer of node ${node} as the leader`, async (options) => {
      if (!(await leads())) await this.#cluster.transferLeadership(node, options);
      const answer = await query(options);
      return (await leads()) ? answer : undefined;
    });
  }

  /** Repeats a call until it has an answer. Rejects when the run ends. */
  async #insist<Answer>(what: string, call: (options: CallOptions) => Promise<Answer | undefined>): Promise<Answer> {
    let answer: Answer | undefined;
    await until(what, async () => (answer = await this.#attempt(call)) !== undefined, this.#stop);
    if (answer === undefined) throw this.#stop.reason;
    return answer;
  }

  /** Resolves with undefined after an outage. */
  async #attempt<Answer>(call: (options: CallOptions) => Promise<Answer>): Promise<Answer | undefined> {
    try {
      return await call({ deadlineMs, signal: this.#stop });
    } catch (failure) {
      if (outages.some((outage) => failure instanceof outage)) return undefined;
      throw failure;
    }
  }

  *#groups(): Generator<readonly number[]> {
    const batches = [...this.#editions.keys()];
    for (let first = 0; first < batches.length; first += batchesAtOnce)
      yield batches.slice(first, first + batchesAtOnce);
  }
}
