/**
 * Runs the test: clients work all the time, during rounds of faults. After each round, the cluster must serve again.
 */
import { LockChecker } from "@synod/simulator";
import type { Randomness } from "@synod/world/internal";
import { join } from "node:path";
import { Auditor } from "./auditor.ts";
import { useBarrier, useRegistry, useSemaphore } from "./coordination-load.ts";
import { EtcdLoad } from "./etcd/etcd-load.ts";
import { newEtcdTally } from "./etcd/recorder.ts";
import { faults } from "./faults/faults.ts";
import type { FaultName } from "./faults/names.ts";
import { History, type Part } from "./history.ts";
import { note } from "./journal.ts";
import { runClient, type LoadContext } from "./load.ts";
import { runHolder } from "./lock-load.ts";
import type { TortureReport } from "./report.ts";
import type { Machine } from "./machine.ts";
import { Schedule, showStrike, type Strike } from "./schedule.ts";
import { TableLoad } from "./tables/table-load.ts";
import { Tally } from "./tally.ts";
import { wait } from "./until.ts";
import { runWriter, WatchingClient, type Written } from "./watch-load.ts";
import type { World } from "./world.ts";

export interface RunOptions {
  readonly minutes: number;
  readonly seed: number;
  readonly nodes: number;
  /** Whether clients of etcd's protocol take part. */
  readonly etcd: boolean;
  /** 0 in a run without tables. */
  readonly ballastBytes: number;
  /** Describes the network. */
  readonly network: string;
  /** The faults to inject, at least one. */
  readonly faults: readonly FaultName[];
  /** Why the other faults that the user has asked for are left out. */
  readonly impossible: ReadonlyMap<FaultName, string>;
  readonly folder: string;
  readonly randomness: Randomness;
}

/** The clients that read and write keys. Beside those of etcd's protocol there are fewer, to leave processor time for the nodes. */
const clients = { alone: 20, besideEtcd: 2 } as const;
const holders = 4;
const watchers = 2;
/** The time limit for the cluster to serve again after a round, even on a busy machine. */
const recoveryMs = 120_000;
const watchMs = 500;

export class Run {
  readonly #options: RunOptions;
  readonly #tally = new Tally();
  readonly #history: History;
  readonly #ended: Part[] = [];
  readonly #violations: string[] = [];
  readonly #struck = new Map<FaultName, number>();
  readonly #rounds: (readonly Strike[])[] = [];
  /** Aborts when the run ends. */
  readonly #over = new AbortController();
  readonly #locks = { taken: 0, lost: 0, writes: 0, refused: 0 };
  readonly #watches = { changes: 0, missed: 0 };
  readonly #coordination = { places: 0, groups: 0, missed: 0, entries: 0 };
  readonly #etcd = newEtcdTally();
  readonly #tables = { transfers: 0, unanswered: 0, audits: 0 };
  #auditor: Auditor | undefined;
  #longestRecoveryMs = 0;
  #machines: readonly Machine[] = [];
  #leader = 0;
  #leaderChanges = 0;
  readonly #beganAt = performance.now();

  constructor(options: RunOptions) {
    this.#options = options;
    this.#history = new History(join(options.folder, "history.jsonl"), (part) => this.#ended.push(part));
  }

  /** Records a violation, and ends the run. */
  find(violation: string): void {
    this.#violations.push(violation);
    this.#over.abort();
  }

  /** Resolves when everything is checked, or soon after the signal aborts. */
  async work(world: World, stop: AbortSignal, onProgress: () => void): Promise<void> {
    const { machines, cluster } = world;
    this.#machines = [...machines, world.spare];
    const signal = AbortSignal.any([stop, this.#over.signal]);
    const ground: LoadContext = { cluster, history: this.#history, tally: this.#tally };
    const auditor = new Auditor(ground);
    this.#auditor = auditor;
    const load = new AbortController();
    const { randomness, minutes } = this.#options;
    const last = AbortSignal.any([signal, load.signal]);
    const tables =
      world.ballastBytes > 0 ? new TableLoad(world, randomness.stream("tables"), this.#tables, signal) : undefined;
    await this.#useTables(tables?.fill(), signal);
    this.#tally.endRest();
    const paying = this.#useTables(tables?.run(last), signal);
    const etcd = await this.#openEtcd(world, signal);
    const working = Array.from({ length: etcd ? clients.besideEtcd : clients.alone }, (_, index) =>
      runClient(ground, randomness.stream("client", index), last),
    );
    const checker = new LockChecker((_checker, message) => this.find(message));
    const holding = Array.from({ length: holders }, (_, index) =>
      runHolder(
        { cluster, checker, locks: this.#locks },
        `holder ${index + 1}`,
        randomness.stream("holder", index),
        last,
      ).catch((failure: unknown) => this.#fails(`holder ${index + 1}`, failure, signal)),
    );
    const watching = this.#watchKeys(ground, signal, load.signal).catch((failure: unknown) =>
      this.#fails("the clients that watch keys", failure, signal),
    );
    const coordinating = Object.entries({ semaphore: useSemaphore, barrier: useBarrier, registry: useRegistry }).map(
      ([name, use]) =>
        use({ cluster, tally: this.#coordination, randomness: randomness.stream(name), last, stop: signal }).catch(
          (failure: unknown) => this.#fails(`the ${name}`, failure, signal),
        ),
    );
    const judged = etcd?.run(last);
    const until = performance.now() + minutes * 60_000;
    const beside = new AbortController();
    const audits = this.#audit(auditor, signal, beside.signal);
    const watch = this.#watch(world, signal, beside.signal, onProgress);
    const places = machines.map(({ number }) => number);
    const schedule = new Schedule(randomness.stream("schedule"), this.#options.faults, places);
    while (performance.now() < until && !signal.aborted) {
      const strikes = schedule.next();
      if (strikes.length === 0) {
        await wait(until - performance.now(), signal);
        break;
      }
      this.#rounds.push(strikes);
      await Promise.all(strikes.map((strike) => this.#strike(strike, world, signal)));
      await this.#recover(ground, signal);
      await etcd
        ?.serves(etcdAddresses(machines))
        .catch((failure: unknown) => this.#fails("after the faults", failure, signal));
    }
    load.abort();
    await Promise.all([...working, ...holding, watching, ...coordinating, judged, paying]);
    this.#history.endPart();
    beside.abort();
    await Promise.all([audits, watch]);
    const readAll = async (): Promise<void> => {
      const lost = await auditor.readAll(signal);
      if (lost !== undefined) this.find(lost);
      await this.#useTables(tables?.audit(), signal);
      this.#tally.endRest();
      if (!signal.aborted) this.#log("all data was read");
    };
    await readAll();
    for (const strike of schedule.disasters()) {
      if (signal.aborted) return;
      await this.#survive(strike, world, tables, signal);
      await readAll();
    }
  }

  /** A disaster is a round of its own, in which only the clients of tables work. */
  async #survive(strike: Strike, world: World, tables: TableLoad | undefined, signal: AbortSignal): Promise<void> {
    const over = new AbortController();
    const load = faults[strike.fault].losesLastWrites ? undefined : tables?.run(AbortSignal.any([signal, over.signal]));
    const paying = this.#useTables(load, signal);
    this.#rounds.push([strike]);
    await this.#strike(strike, world, signal);
    over.abort();
    await paying;
  }

  async #useTables(work: Promise<void> | undefined, signal: AbortSignal): Promise<void> {
    await work?.catch((failure: unknown) => this.#fails("the tables", failure, signal));
  }

  async #openEtcd({ tls }: World, stop: AbortSignal): Promise<EtcdLoad | undefined> {
    const { etcd, folder, randomness } = this.#options;
    if (!etcd) return undefined;
    return EtcdLoad.open({
      servers: { addresses: () => etcdAddresses(this.#machines), tls },
      folder,
      randomness: randomness.stream("etcd"),
      tally: this.#etcd,
      stop,
      fails: (who, failure) => this.#fails(`etcd's protocol, ${who}`, failure, stop),
    });
  }

  /** A client or a fault could not do its work. That counts only before the run ends, because Ctrl-C ends the nodes, too. */
  #fails(who: string, failure: unknown, signal: AbortSignal): void {
    if (!signal.aborted) this.find(`${who}: ${failure instanceof Error ? failure.message : String(failure)}`);
  }

  /** Some clients watch keys that another client writes. At the end, they must know the last values. */
  async #watchKeys(ground: LoadContext, signal: AbortSignal, last: AbortSignal): Promise<void> {
    const { randomness } = this.#options;
    const over = new AbortController();
    const stop = AbortSignal.any([signal, over.signal]);
    const watching = Array.from(
      { length: watchers },
      (_, index) =>
        new WatchingClient(ground, `watcher ${index + 1}`, this.#watches, (violation) => this.find(violation)),
    );
    const running = Promise.all(watching.map((each, index) => each.run(randomness.stream("watcher", index), stop)));
    // The promise is awaited below, but may fail before that.
    running.catch((failure: unknown) => this.#fails("a client that watches keys", failure, signal));
    const written: Written = await runWriter(ground, randomness.stream("writer"), last, signal);
    for (const each of watching) {
      const missing = await each.knows(written, signal);
      if (missing !== undefined) this.find(missing);
    }
    over.abort();
    await running;
  }

  report(): TortureReport {
    const { seed, nodes, folder, network } = this.#options;
    const tally = this.#tally;
    return {
      seed,
      nodes,
      network,
      seconds: Math.round((performance.now() - this.#beganAt) / 1000),
      operations: tally.operations,
      answered: tally.answeredOperations,
      failures: tally.failures,
      faults: Object.fromEntries(this.#struck),
      unused: this.#options.faults.filter((fault) => !this.#struck.has(fault)),
      impossible: Object.fromEntries(this.#options.impossible),
      locks: { ...this.#locks },
      watches: { ...this.#watches },
      coordination: { ...this.#coordination },
      ...(this.#options.etcd && { etcd: structuredClone(this.#etcd) }),
      ...(this.#options.ballastBytes > 0 && { tables: { ...this.#tables } }),
      rounds: this.#rounds.length,
      leaderChanges: this.#leaderChanges,
      longestSilenceMs: Math.round(tally.longestSilenceMs),
      longestStartMs: Math.round(Math.max(0, ...this.#machines.map((machine) => machine.longestStartMs))),
      longestRecoveryMs: Math.round(this.#longestRecoveryMs),
      p50Ms: tally.latencyMs(50),
      p99Ms: tally.latencyMs(99),
      undecidedKeys: this.#auditor?.undecided ?? [],
      interrupted: false,
      violations: this.#violations,
      schedule: this.#violations.length === 0 ? [] : (this.#rounds.at(-1)?.map(showStrike) ?? []),
      folder,
    };
  }

  close(): void {
    this.#history.close();
  }

  /** Injects a fault, and ends it in any case. */
  async #strike({ fault, machines, afterMs, forMs }: Strike, world: World, signal: AbortSignal): Promise<void> {
    await wait(afterMs, signal);
    if (signal.aborted) return;
    const [one, other = one] = machines.map((number) => world.machines[number - 1]);
    if (one === undefined || other === undefined) throw new RangeError(`no machines ${machines.join(", ")}`);
    const told = `${fault} ${machines.join(",")}`;
    this.#log(told);
    try {
      const undo = await faults[fault].begin(world, [one, other], signal);
      this.#struck.set(fault, (this.#struck.get(fault) ?? 0) + 1);
      await wait(forMs, signal);
      await undo();
      this.#log(`${told} ended`);
    } catch (failure) {
      this.#fails(told, failure, signal);
    }
  }

  #log(text: string): void {
    note(join(this.#options.folder, "faults.txt"), text);
  }

  async #recover({ cluster }: LoadContext, signal: AbortSignal): Promise<void> {
    const since = performance.now();
    using client = cluster.client();
    try {
      await client.put("serves", "", { deadlineMs: recoveryMs, signal });
      this.#log("the cluster serves");
      this.#longestRecoveryMs = Math.max(this.#longestRecoveryMs, performance.now() - since);
    } catch (failure) {
      if (signal.aborted) return;
      const why = failure instanceof Error ? failure.message : String(failure);
      this.find(`the cluster does not serve again after the last fault of round ${this.#rounds.length}: ${why}`);
    }
  }

  /** Checks each part that has ended, until the signal says that no more will follow. */
  async #audit(auditor: Auditor, signal: AbortSignal, last: AbortSignal): Promise<void> {
    for (;;) {
      const isLast = last.aborted;
      for (let part = this.#ended.shift(); part !== undefined; part = this.#ended.shift()) {
        const violation = await auditor.closePart(part, signal);
        if (violation !== undefined) this.find(violation);
      }
      if (isLast) return;
      await wait(watchMs, last);
    }
  }

  async #watch(
    { machines, cluster }: World,
    signal: AbortSignal,
    last: AbortSignal,
    onProgress: () => void,
  ): Promise<void> {
    while (!last.aborted) {
      const failure = machines.map((machine) => machine.failure).find((each) => each !== undefined);
      // Ctrl-C ends the nodes, too, which is no violation.
      if (failure !== undefined && !signal.aborted) this.find(failure);
      const { leader } = await cluster.status();
      if (leader !== 0 && leader !== this.#leader) {
        if (this.#leader !== 0) this.#leaderChanges += 1;
        this.#leader = leader;
      }
      onProgress();
      await wait(watchMs, last);
    }
  }
}

function etcdAddresses(machines: readonly Machine[]): readonly string[] {
  return machines.flatMap((machine) => machine.etcd ?? []);
}
