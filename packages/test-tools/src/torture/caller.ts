/** Sends one request at a time to the cluster, and records it in the history. */
import { CommandRefused, Overloaded } from "@synod/calls/internal";
import type { KeyValueClient } from "@synod/client";
import { LimitError } from "@synod/replica";
import type { Asked, History, Part } from "./history.ts";
import type { Tally } from "./tally.ts";

export interface CallerOptions {
  readonly client: KeyValueClient;
  readonly history: History;
  readonly tally: Tally;
}

export class Caller {
  readonly #options: CallerOptions;
  #process: number;

  constructor(options: CallerOptions) {
    this.#options = options;
    this.#process = options.history.newProcess();
  }

  /** Resolves with the answer in the format of the history; undefined when there is none. */
  async ask(part: Part, asked: Asked, deadlineMs: number): Promise<{ readonly answer: unknown } | undefined> {
    const { client, history, tally } = this.#options;
    const end = history.begin(part, this.#process, asked);
    const since = performance.now();
    try {
      const answer = await perform(client, asked, deadlineMs);
      end("ok", answer);
      tally.answered(performance.now() - since);
      return { answer };
    } catch (failure) {
      if (!(failure instanceof Error)) throw failure;
      const isUndone = hadNoEffect(failure);
      end(isUndone ? "fail" : "info");
      if (!isUndone) this.#process = history.newProcess();
      tally.failed(failure);
      return undefined;
    }
  }
}

async function perform(client: KeyValueClient, { f, key, value }: Asked, deadlineMs: number): Promise<unknown> {
  const options = { deadlineMs };
  switch (f) {
    case "get":
      return (await client.get(key, options)) ?? null;
    case "put":
      await client.put(key, String(value), options);
      return "ok";
    case "append":
      return client.append(key, String(value), options);
    case "delete":
      return (await client.delete(key, options)) ? 1 : 0;
    case "cas": {
      const [expected, text] = value as readonly [string | null, string];
      return (await client.cas(key, expected ?? undefined, text, options)) ? 1 : 0;
    }
    default:
      throw new RangeError(`no operation ${f}`);
  }
}

/** Whether the failed request had no effect and never will. */
function hadNoEffect(failure: Error): boolean {
  if (failure instanceof Overloaded) return !failure.mayTakeEffect;
  if (failure instanceof CommandRefused) return failure.outcome !== "unanswered";
  return failure instanceof LimitError;
}
