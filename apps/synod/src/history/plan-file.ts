/**
 * Keeps the plan of a restore until it is applied. The restore's own writes may push its source out of the history, so after
 * an interruption this file may be the only copy of the earlier values.
 *
 * Each line is JSON: first what was asked, then each step, and last the SHA-256 of the lines before.
 */
import { errorCode, errorMessage } from "@synod/storage/internal";
import * as Schema from "effect/Schema";
import { createHash } from "node:crypto";
import { createReadStream } from "node:fs";
import { createInterface } from "node:readline";
import { writeBackup } from "../connection/write-backup.ts";
import { batchesOf } from "./apply-plan.ts";
import type { RestorePlan, Step } from "./restore-plan.ts";

const Heading = Schema.Struct({
  format: Schema.Literal("synod restore plan 1"),
  /** Identifies the cluster and the prefix. */
  target: Schema.String,
  /** The flags that named the backup; empty for the history. Plans of earlier releases lack it. */
  origin: Schema.optional(Schema.String),
  atMs: Schema.NullOr(Schema.Number),
  onlyMissing: Schema.Boolean,
  revision: Schema.Number,
  plannedAt: Schema.Number,
  unchanged: Schema.Number,
  skipped: Schema.Array(
    Schema.Struct({
      key: Schema.Uint8ArrayFromBase64,
      reason: Schema.Literals(["lock", "leaseEnded", "exists", "writtenSince"]),
    }),
  ),
});
const HeadingLine = Schema.fromJsonString(Heading);
const StepLine = Schema.fromJsonString(
  Schema.Tuple([Schema.String, Schema.NullOr(Schema.String), Schema.BigIntFromString, Schema.Number]),
);

export type SavedPlan = RestorePlan & Pick<typeof Heading.Type, "target" | "origin" | "atMs" | "onlyMissing">;

export function targetOf(cluster: string, prefix: Uint8Array): string {
  return createHash("sha256").update(`${cluster}\n`).update(prefix).digest("hex").slice(0, 16);
}

export async function writePlan(path: string, { steps, ...heading }: SavedPlan): Promise<void> {
  const hash = createHash("sha256");
  const encodeStep = Schema.encodeSync(StepLine);
  const base64 = (bytes: Uint8Array): string => Buffer.from(bytes).toString("base64");
  const part = (lines: readonly string[]): Uint8Array => {
    for (const line of lines) hash.update(line);
    return Buffer.from(`${lines.join("\n")}\n`);
  };
  const lineOf = ({ key, value, lease, modRevision }: Step): string =>
    encodeStep([base64(key), value === undefined ? null : base64(value), lease, modRevision]);
  async function* parts(): AsyncGenerator<Uint8Array> {
    yield part([Schema.encodeSync(HeadingLine)({ format: "synod restore plan 1", ...heading })]);
    for (const batch of batchesOf(steps)) yield part(batch.map(lineOf));
    yield Buffer.from(`"${hash.digest("hex")}"\n`);
  }
  await writeBackup(path, parts());
}

/** Undefined if there is no such file. */
export async function readPlan(path: string): Promise<SavedPlan | undefined> {
  const hash = createHash("sha256");
  const decodeStep = Schema.decodeSync(StepLine);
  const input = createReadStream(path);
  let heading: typeof Heading.Type | undefined;
  const steps: Step[] = [];
  try {
    for await (const line of createInterface({ input, crlfDelay: Infinity })) {
      if (heading !== undefined && line.startsWith('"')) {
        if (line !== `"${hash.digest("hex")}"`) throw new Error("its checksum is wrong");
        return { ...heading, steps };
      }
      hash.update(line);
      if (heading === undefined) heading = Schema.decodeSync(HeadingLine)(line);
      else {
        const [key, value, lease, modRevision] = decodeStep(line);
        const bytes = value === null ? undefined : Buffer.from(value, "base64");
        steps.push({ key: Buffer.from(key, "base64"), value: bytes, lease, modRevision });
      }
    }
    throw new Error("its end is missing");
  } catch (failure) {
    if (errorCode(failure) === "ENOENT") return undefined;
    const why = Schema.isSchemaError(failure) ? "it is damaged, or another kind of file" : errorMessage(failure);
    const advice = "move it away, or name another file with --plan-file";
    throw new Error(`${path} cannot be read as the plan of a restore: ${why}; ${advice}`, { cause: failure });
  } finally {
    input.destroy();
  }
}
