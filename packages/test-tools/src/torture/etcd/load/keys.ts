/** Clients that read, write and delete a few keys, alone and in transactions. */
import type { Comparison, Keys, Operation, Reply, Version } from "@synod/world/internal";
import { setTimeout as pause } from "node:timers/promises";
import { EtcdClient } from "../client/client.ts";
import { judgedKeys } from "../history.ts";
import type { EtcdContext } from "./context.ts";

export const keys: readonly string[] = [..."abcdefgh", "a/1", "a/2", "b/\xff"].map(
  (name) => `${judgedKeys.key}${name}`,
);

const maxPauseMs = 100;
/** Together with the rest of its transaction, a large value stays below etcd's limit of 1.5 MiB. */
const valueBytes = { long: 16 * 1024, large: 1200 * 1024 } as const;

export async function useKeys(context: EtcdContext): Promise<void> {
  const { randomness, last } = context;
  using client = new EtcdClient(context, "writer");
  const draw = new Operations(context);
  while (!last.aborted) {
    const operation = draw.next();
    const serializable = operation.kind === "range" && operation.revision === 0 && randomness.chance(0.3);
    // A deadline of a few milliseconds gives unknown outcomes to calls that mostly take effect.
    const options = randomness.chance(0.005) ? { deadlineMs: randomness.integer(1, 10) } : {};
    const result = await client.ask({ kind: "operation", operation, serializable }, options);
    if (result.kind === "answered") draw.learn(result.reply);
    await pause(randomness.integer(0, maxPauseMs));
  }
}

/** Some of the keys. A range never includes the keys of locks. */
export function drawKeys({ randomness }: EtcdContext): Keys {
  const [key = "", end] = randomness.sample([...keys, `${judgedKeys.key}i`], 2).toSorted();
  return randomness.chance(0.5) ? { key: randomness.pick(keys) } : { key, end };
}

class Operations {
  readonly #context: EtcdContext;
  /** The record that the client has read last, so that comparisons often hold. */
  #seen: Version | undefined;
  #values = 0;
  #lease = 0n;
  #mayBeLarge = false;

  constructor(context: EtcdContext) {
    this.#context = context;
  }

  next(): Operation {
    const { randomness, leases } = this.#context;
    this.#lease = randomness.pick([0n, ...leases]);
    this.#mayBeLarge = true;
    return randomness.chance(0.4) ? this.#transaction(0) : this.#step();
  }

  learn(reply: Reply | undefined): void {
    if (reply?.kind === "range") this.#seen = reply.records[0] ?? this.#seen;
  }

  #step(): Operation {
    const { randomness } = this.#context;
    const luck = randomness.next();
    const previous = randomness.chance(0.5);
    if (luck < 0.45) return this.#range();
    if (luck < 0.52) return { kind: "delete", ...drawKeys(this.#context), previous };
    const keepValue = randomness.chance(0.05);
    const keepLease = randomness.chance(0.1);
    const lease = !keepLease && randomness.chance(0.3) ? this.#lease : 0n;
    return {
      kind: "put",
      key: randomness.pick(keys),
      value: keepValue ? "" : this.#value(),
      lease,
      keepValue,
      keepLease,
      previous,
    };
  }

  #transaction(depth: number): Operation {
    const { randomness } = this.#context;
    const some = <Item>(max: number, draw: () => Item): Item[] =>
      Array.from({ length: randomness.integer(0, max) }, draw);
    const operation = (): Operation =>
      depth < 2 && randomness.chance(0.1) ? this.#transaction(depth + 1) : this.#step();
    return {
      kind: "transaction",
      compare: some(2, () => this.#comparison()),
      success: some(4, operation),
      failure: some(2, operation),
    };
  }

  #range(): Operation {
    const { randomness } = this.#context;
    const sometimes = <Value>(value: Value): Value | undefined => (randomness.chance(0.12) ? value : undefined);
    const by = randomness.pick(["key", "version", "createRevision", "modRevision", "value"] as const);
    return {
      kind: "range",
      ...drawKeys(this.#context),
      revision: sometimes(this.#revision(300)) ?? 0,
      limit: sometimes(randomness.integer(1, 4)),
      order: sometimes({ by, descending: randomness.chance(0.5) }),
      keysOnly: sometimes(true),
      countOnly: sometimes(true),
      [randomness.pick(["minModRevision", "maxModRevision", "minCreateRevision", "maxCreateRevision"])]: sometimes(
        this.#revision(40),
      ),
    };
  }

  #comparison(): Comparison {
    const { randomness } = this.#context;
    const target = randomness.pick(["value", "version", "createRevision", "modRevision", "lease"] as const);
    const is = randomness.pick(["equal", "equal", "notEqual", "greater", "less"] as const);
    const seen = this.#seen;
    const range = seen && randomness.chance(0.7) ? { key: seen.key } : drawKeys(this.#context);
    if (target !== "value") return { ...range, target, is, operand: BigInt(seen?.[target] ?? 0) };
    // A large value would make the request too large.
    return { ...range, target, is, operand: seen?.value.replace(/\*\d{6,};/, "") ?? "" };
  }

  /** A recent revision, or one that is about to come. */
  #revision(maxAge: number): number {
    const { randomness, recorder } = this.#context;
    return Math.max(2, recorder.revision - randomness.integer(-10, maxAge));
  }

  /** No value is written twice, so each read shows which write it saw. */
  #value(): string {
    const { randomness, name } = this.#context;
    const text = `${name}.${(this.#values += 1)}`;
    if (this.#mayBeLarge && randomness.chance(0.004)) {
      this.#mayBeLarge = false;
      return `${text}*${randomness.integer(100_000, valueBytes.large)};`;
    }
    return randomness.chance(0.05) ? `${text}*${randomness.integer(1024, valueBytes.long)};` : `${text};`;
  }
}
