/** A closed-loop load: each of N logical clients has one command under way. */
import { createHistogram, performance, type RecordableHistogram } from "node:perf_hooks";

export interface Load {
  /** The number of logical clients, each with one command under way. */
  readonly clients: number;
  /** The size of each value in bytes. */
  readonly payloadBytes: number;
  /** How long to measure, in seconds. */
  readonly seconds: number;
}

export interface Measurement {
  readonly operations: number;
  readonly seconds: number;
  readonly opsPerSecond: number;
  /** The processor time of all threads in seconds, user and system time together. */
  readonly cpuSeconds: number;
  readonly opsPerCoreSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly p999Ms: number;
}

/** Sends one command for a client. Called again for the same client only after the answer. */
export type Issue = (client: number) => void;

/** Returns a function that sends commands; `answered` is called for each answer. */
export type Connect = (answered: (client: number) => void) => Issue;

/** Makes a connection, given a function that reports a failed command. */
type ConnectWith = (failed: (reason: unknown) => void) => Connect;

/** A round measures what comes after the warm-up, until it reaches `seconds` or `operations`. */
interface Extent {
  readonly warmUpSeconds: number;
  readonly seconds: number;
  readonly operations: number;
}

const nanosecondsPerMs = 1e6;

/** Only one of this many clients is timed, because reading the clock for each would distort the measurement. */
const timedOneIn = 16;

/** The measurements of one system over several rounds. */
export class Meter {
  readonly #load: Load;
  readonly #histogram: RecordableHistogram = createHistogram({ lowest: 1, highest: 60e9, figures: 3 });
  #operations = 0;
  #seconds = 0;
  #cpuSeconds = 0;

  constructor(load: Load) {
    this.#load = load;
  }

  /**
   * Runs one round: warms up for a fifth of `seconds`, measures for `seconds`, and waits for the remaining answers.
   * If commands are slower than that, it measures until it has as many answers as there are clients.
   *
   * @param connectWith receives a function that reports a failed command, which ends the round
   */
  round(seconds: number, connectWith: ConnectWith): Promise<void> {
    return this.#run({ warmUpSeconds: seconds / 5, seconds, operations: Infinity }, connectWith);
  }

  /** Measures the first commands of a system that has just started: so many, or those of `seconds`. */
  first(operations: number, seconds: number, connectWith: ConnectWith): Promise<void> {
    return this.#run({ warmUpSeconds: 0, seconds, operations }, connectWith);
  }

  async #run(extent: Extent, connectWith: ConnectWith): Promise<void> {
    const { promise: failure, reject } = Promise.withResolvers<never>();
    await Promise.race([failure, this.#measure(extent, connectWith(reject))]);
  }

  async #measure({ warmUpSeconds, seconds, operations }: Extent, connect: Connect): Promise<void> {
    const { clients } = this.#load;
    const issuedAt = new Float64Array(clients);
    const timedEach = clients < 4 * timedOneIn ? 1 : timedOneIn;
    let running = true;
    let measuring = false;
    let active = clients;
    let answers = 0;
    let from = 0;
    let cpuFrom = process.cpuUsage();
    const { promise: drained, resolve: stopped } = Promise.withResolvers<void>();
    const { promise: enough, resolve: hasEnough } = Promise.withResolvers<void>();
    const { promise: sampled, resolve: hasSample } = Promise.withResolvers<void>();
    const begin = (): void => {
      measuring = true;
      from = performance.now();
      cpuFrom = process.cpuUsage();
    };
    const time = (client: number): void => {
      const now = performance.now();
      if (measuring) {
        this.#histogram.record(Math.max(1, Math.round((now - (issuedAt[client] ?? now)) * nanosecondsPerMs)));
      }
      issuedAt[client] = now;
    };
    const issue = connect((client) => {
      if (measuring) {
        answers += 1;
        if (answers === clients) hasSample();
        if (answers === operations) hasEnough();
      }
      if (client % timedEach === 0) time(client);
      if (running) {
        issue(client);
      } else {
        active -= 1;
        if (active === 0) stopped();
      }
    });
    if (warmUpSeconds === 0) begin();
    for (let client = 0; client < clients; client++) {
      issuedAt[client] = performance.now();
      issue(client);
    }
    if (warmUpSeconds > 0) {
      await elapsed(warmUpSeconds * 1000);
      begin();
    }
    await Promise.race([Promise.all([elapsed(seconds * 1000), sampled]), enough]);
    const cpu = process.cpuUsage(cpuFrom);
    this.#operations += answers;
    this.#seconds += (performance.now() - from) / 1000;
    this.#cpuSeconds += (cpu.user + cpu.system) / 1e6;
    measuring = false;
    running = false;
    await drained;
  }

  report(): Measurement {
    const percentileMs = (percent: number): number =>
      rounded(this.#histogram.percentile(percent) / nanosecondsPerMs, 3);
    return {
      operations: this.#operations,
      seconds: rounded(this.#seconds, 2),
      opsPerSecond: Math.round(this.#operations / this.#seconds),
      cpuSeconds: rounded(this.#cpuSeconds, 2),
      opsPerCoreSecond: Math.round(this.#operations / this.#cpuSeconds),
      p50Ms: percentileMs(50),
      p99Ms: percentileMs(99),
      p999Ms: percentileMs(99.9),
    };
  }
}

export function rounded(value: number, digits: number): number {
  return Number(value.toFixed(digits));
}

function elapsed(milliseconds: number): Promise<void> {
  return new Promise((resolve) => {
    setTimeout(resolve, milliseconds);
  });
}
