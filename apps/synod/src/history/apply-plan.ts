/**
 * Writes the steps of a restore. Each write compares the revision of its key, so a key that was written after the plan stays as
 * it is. A step that has taken effect changes nothing the second time, so a plan can be applied again after an interruption.
 * An ordinary client does this, so the nodes need no code for it, and never stop serving.
 */
import type { KeyValueClient } from "@synod/client";
import { StoreError, type Comparison, type KeyRange, type KeyRecord, type Operation } from "@synod/store/internal";
import { changesUntilNow, patiently } from "./past.ts";
import { isSame, nameOf, type RestorePlan, type Skipped, type Step } from "./restore-plan.ts";

/** A transaction has at most 4096 operations and comparisons, and 1 MiB with some protocols. A step needs three. */
const batchSteps = 1000;
const batchBytes = 512 * 1024;
/** A longer key may not fit into a request twice, for the comparison and for the write. */
const shortKeyBytes = 1024;
const longKeyAttempts = 10;
/** Each of these reads may return the largest value. */
const readsAtOnce = 64;

export interface Outcome {
  /** The number of steps whose keys are as planned, also from an earlier attempt. */
  readonly restored: number;
  readonly skipped: readonly Skipped[];
  /** Keys that were restored although another client had deleted them an instant before. */
  readonly undeleted: readonly Uint8Array[];
  /** False if changes after the plan were compacted, so a deletion among them could not be noticed. */
  readonly sawAllChanges: boolean;
}

/** Divides the steps into transactions. */
export function batchesOf(steps: readonly Step[]): readonly (readonly Step[])[] {
  const batches: Step[][] = [];
  let roomBytes = 0;
  for (const step of steps) {
    const sizeBytes = step.key.length > shortKeyBytes ? Infinity : 2 * step.key.length + (step.value?.length ?? 0);
    const last = batches.at(-1);
    if (last !== undefined && last.length < batchSteps && sizeBytes <= roomBytes) {
      last.push(step);
      roomBytes -= sizeBytes;
    } else {
      batches.push([step]);
      roomBytes = batchBytes - sizeBytes;
    }
  }
  return batches;
}

export async function applyPlan(
  client: KeyValueClient,
  range: KeyRange,
  { steps, plannedAt }: RestorePlan,
  onProgress: (doneSteps: number) => void,
): Promise<Outcome> {
  const deletions = new Deletions(client, range, plannedAt);
  const skipped: Skipped[] = [];
  const undeleted: Uint8Array[] = [];
  let done = 0;
  await deletions.catchUp();
  for (const batch of batchesOf(steps)) {
    const open = batch.filter((step) => !deletions.precede(step, Infinity));
    const results = await write(client, open);
    await deletions.catchUp();
    const refused: Step[] = [];
    for (const step of batch) {
      const result = results.get(step);
      if (result === undefined) refused.push(step);
      else if (result === "leaseEnded") skipped.push({ key: step.key, reason: result });
      else if (deletions.precede(step, result)) undeleted.push(step.key);
    }
    for (const { key } of await differing(client, refused)) skipped.push({ key, reason: "writtenSince" });
    onProgress((done += batch.length));
  }
  return { restored: done - skipped.length, skipped, undeleted, sawAllChanges: deletions.isComplete };
}

/** A key that was created and deleted after the plan looks as it did in the plan. Only the history shows the difference. */
class Deletions {
  isComplete = true;
  readonly #client: KeyValueClient;
  readonly #range: KeyRange;
  /** The revision of the first deletion of each key after the plan. */
  readonly #first = new Map<string, number>();
  #through: number;

  constructor(client: KeyValueClient, range: KeyRange, plannedAt: number) {
    this.#client = client;
    this.#range = range;
    this.#through = plannedAt;
  }

  /** Whether the step would write a key that was deleted between the plan and this revision. */
  precede({ key, value }: Step, revision: number): boolean {
    return value !== undefined && (this.#first.get(nameOf(key)) ?? Infinity) < revision;
  }

  async catchUp(): Promise<void> {
    for (let margin = 0; ; margin = 2 * margin + 1) {
      try {
        return await this.#read();
      } catch (failure) {
        if (!(failure instanceof StoreError && failure.reason === "compacted")) throw failure;
        this.isComplete = false;
        // Each write of another client may move the beginning of the history.
        this.#through = Math.min(failure.revision + margin, await this.#client.revision(patiently)) - 1;
      }
    }
  }

  async #read(): Promise<void> {
    const asked = { ...this.#range, from: this.#through + 1, only: "delete" } as const;
    for await (const { revision, changes } of changesUntilNow(this.#client, asked)) {
      for (const name of changes.map(({ record }) => nameOf(record.key))) {
        if (!this.#first.has(name)) this.#first.set(name, revision);
      }
      this.#through = revision;
    }
  }
}

/** The revision in which each step was written. A step whose key has changed is missing. */
type Results = ReadonlyMap<Step, number | "leaseEnded">;

async function write(client: KeyValueClient, steps: readonly Step[]): Promise<Results> {
  const [first] = steps;
  if (first === undefined) return new Map();
  try {
    return await (first.key.length > shortKeyBytes ? writeLongKey(client, first) : writeTogether(client, steps));
  } catch (failure) {
    if (!(failure instanceof StoreError && failure.reason === "noLease")) throw failure;
    if (steps.length === 1) return new Map([[first, "leaseEnded"]]);
    // The store refuses the whole transaction, and does not say which lease has ended.
    const half = steps.length >> 1;
    return new Map([...(await write(client, steps.slice(0, half))), ...(await write(client, steps.slice(half)))]);
  }
}

async function writeTogether(client: KeyValueClient, steps: readonly Step[]): Promise<Results> {
  const success = steps.map((step): Operation => {
    const isUnchanged: Comparison = { key: step.key, target: "modRevision", is: "equal", operand: step.modRevision };
    return { kind: "transaction", transaction: { compare: [isUnchanged], success: [operationOf(step)], failure: [] } };
  });
  const { revision, replies } = await client.transact({ success }, patiently);
  const isWritten = replies.map((reply) => reply.kind === "transaction" && reply.succeeded);
  return new Map(steps.filter((_, index) => isWritten[index]).map((step) => [step, revision]));
}

/** The client compares the key, and the store checks that no key with the same beginning was written since then. */
async function writeLongKey(client: KeyValueClient, step: Step): Promise<Results> {
  const prefix = step.key.subarray(0, shortKeyBytes);
  for (let attempts = 0; attempts < longKeyAttempts; attempts++) {
    const read = await client.range({ key: step.key, keysOnly: true }, patiently);
    if ((read.records[0]?.modRevision ?? 0) !== step.modRevision) return new Map();
    const compare = [{ prefix, target: "modRevision", is: "less", operand: read.revision + 1 } as const];
    const { succeeded, revision } = await client.transact({ compare, success: [operationOf(step)] }, patiently);
    if (succeeded) return new Map([[step, revision]]);
  }
  throw new Error(`other clients keep writing keys that share their first ${shortKeyBytes} bytes with a restored key`);
}

function operationOf({ key, value, lease }: Step): Operation {
  return value === undefined ? { kind: "delete", key } : { kind: "put", key, value, lease };
}

/** The steps whose keys are not as planned. The others were written by an earlier attempt, or by someone who wanted the same. */
async function differing(client: KeyValueClient, steps: readonly Step[]): Promise<readonly Step[]> {
  const read = async ({ key }: Step): Promise<KeyRecord | undefined> =>
    (await client.range({ key }, patiently)).records[0];
  const found: Step[] = [];
  for (let at = 0; at < steps.length; at += readsAtOnce) {
    const some = steps.slice(at, at + readsAtOnce);
    const records = await Promise.all(some.map(read));
    found.push(...some.filter((step, index) => !isSame(records[index], step)));
  }
  return found;
}
