/**
 * Looks for contradictions in the answers that clients received. Each part of the history is checked while the run
 * continues. At the end, all data is read once more.
 */
import { checkHistory, keyValueModel, type HistoryEvent } from "@synod/linearizability";
import { Caller } from "./caller.ts";
import type { Part } from "./history.ts";
import { keyNames, keyOf, type LoadContext } from "./load.ts";

/** The data of a key that remains after its part was checked. */
interface Settled {
  readonly part: Part;
  readonly key: string;
  /** The result of the last read. */
  readonly value: unknown;
  /** Writes without an answer, which may still take effect. */
  readonly unsure: readonly HistoryEvent[];
}

/** The largest number of configurations that the checker visits for one key. They need about 50 MB and a second. */
const maxConfigurations = 200_000;
const deadlineMs = 10_000;

export class Auditor {
  readonly #ground: LoadContext;
  readonly #settled: Settled[] = [];
  readonly #undecided: string[] = [];

  constructor(ground: LoadContext) {
    this.#ground = ground;
  }

  /** Keys that the checker could not decide in time. */
  get undecided(): readonly string[] {
    return this.#undecided;
  }

  /**
   * Reads the keys of a part once more, and checks the part. Resolves with a description of the contradiction, if there
   * is one.
   */
  async closePart(part: Part, signal: AbortSignal): Promise<string | undefined> {
    const values = await this.#read(
      keyNames.map((name) => ({ part, key: keyOf(part, name) })),
      signal,
    );
    const verdict = checkHistory(part.events, keyValueModel, { maxConfigurations });
    if (verdict.outcome === "violation") return verdict.message;
    if (verdict.outcome === "undecided") this.#undecided.push(...verdict.keys);
    for (const [key, value] of values) {
      const unsure = part.events.filter((event) => event.type === "info" && event.key === key && event.f !== "get");
      this.#settled.push({ part: { ...part, events: [] }, key, value, unsure });
    }
    return undefined;
  }

  /** Reads every key of all parts again. Resolves with a description of the contradiction, if there is one. */
  async readAll(signal: AbortSignal): Promise<string | undefined> {
    const values = await this.#read(this.#settled, signal);
    for (const { key, value, unsure } of this.#settled) {
      if (!values.has(key)) continue;
      const verdict = checkHistory(afterwards(key, value, unsure, values.get(key)), keyValueModel);
      if (verdict.outcome !== "violation") continue;
      const [was, is] = [value, values.get(key)].map((each) => JSON.stringify(each));
      return `key ${JSON.stringify(key)}: a read returned ${was} after the last write, and now returns ${is}`;
    }
    return undefined;
  }

  /** Repeats each read until there is an answer or the signal aborts. */
  async #read(
    keys: readonly { readonly part: Part; readonly key: string }[],
    signal: AbortSignal,
  ): Promise<ReadonlyMap<string, unknown>> {
    const values = new Map<string, unknown>();
    using client = this.#ground.cluster.client();
    const caller = new Caller({ ...this.#ground, client });
    for (const { part, key } of keys) {
      while (!signal.aborted && !values.has(key)) {
        const answered = await caller.ask(part, { f: "get", key, value: null }, deadlineMs);
        if (answered !== undefined) values.set(key, answered.answer);
      }
    }
    return values;
  }
}

/**
 * The events after the last read of a part as a history: the value at that time, writes that may have changed it since,
 * and a new read.
 */
function afterwards(
  key: string,
  value: unknown,
  unsure: readonly HistoryEvent[],
  now: unknown,
): readonly HistoryEvent[] {
  const event = (process: number, type: HistoryEvent["type"], f: string, of: unknown): HistoryEvent => {
    return { process, type, f, key, value: of, time: 0 };
  };
  return [
    ...(value === null ? [] : [event(-1, "invoke", "put", value), event(-1, "ok", "put", "ok")]),
    ...unsure.map((each) => event(each.process, "invoke", each.f, each.value)),
    event(-2, "invoke", "get", null),
    event(-2, "ok", "get", now),
  ];
}
