/** The settings of a continuous backup, for nodes and for the commands that read it. */
import * as Schema from "effect/Schema";
import { sep } from "node:path";
import { credentialVariables } from "../backup/continuous/s3-server.ts";
import { bucketOf } from "../backup/continuous/s3-target.ts";
import type { Conflict } from "../config/faults.ts";
import type { BackupConfig } from "../config/node-config.ts";
import { readSecrets } from "../config/secret-text.ts";
import type { Settings } from "../config/settings.ts";
import { showCause } from "../config/sources.ts";
import { readTextFile } from "../config/text-file.ts";
import { text, wholeNumber, written } from "../config/written.ts";

const maxHours = 100 * 365 * 24;
const mebibyte = 2 ** 20;
const expectedEndpoint = "expected the URL of the S3 server, such as https://s3.eu-central-1.amazonaws.com";

export const backupSettings = Schema.Struct({
  target: written("expected a folder or s3://BUCKET/PREFIX", (said) =>
    bucketOf(said) !== undefined || !/^$|^["']?[a-z\d]{2,}:\//i.test(said) ? said : undefined,
  ),
  endpoint: Schema.optional(
    written(expectedEndpoint, (said) => (/^https?:\/\/[^/@?#]+\/?$/i.test(said) ? URL.parse(said)?.origin : undefined)),
  ),
  region: Schema.optional(text("expected the region of the bucket")),
  keyFile: Schema.optional(text("expected the file with the secret that encrypts the backup")),
  keepHours: Schema.optional(wholeNumber(1, maxHours)),
  snapshotHours: Schema.optional(wholeNumber(1, maxHours)),
  bufferBytes: Schema.optional(wholeNumber(mebibyte, 4096 * mebibyte)),
}).annotate({ message: "expected settings such as target: FOLDER" });

/** Makes the paths absolute. */
export function backupConfigOf({ target, keyFile, ...rest }: BackupConfig, settings: Settings): BackupConfig {
  const absolute = (name: string, path: string): string => settings.fileOf(["backup", name], path);
  return {
    ...rest,
    target: bucketOf(target) === undefined ? absolute("target", target) : target,
    keyFile: keyFile && absolute("keyFile", keyFile),
  };
}

export function* backupConflicts({ target, endpoint, keyFile }: BackupConfig, data?: string): Generator<Conflict> {
  if (data !== undefined && `${target}${sep}`.startsWith(`${data}${sep}`))
    yield [["backup", "target"], "it is in the data folder, and would be lost with it; use another disk"];
  const isBucket = bucketOf(target) !== undefined;
  if (isBucket && endpoint === undefined) yield [["backup", "endpoint"], `missing; ${expectedEndpoint}`];
  if (!isBucket && endpoint !== undefined)
    yield [["backup", "target"], "expected s3://BUCKET/PREFIX, because an endpoint is set"];
  const missing = isBucket ? credentialVariables.filter((name) => !process.env[name]?.trim()) : [];
  if (missing.length > 0) yield [["backup", "target"], `a bucket needs ${missing.join(" and ")} in the environment`];
  try {
    if (keyFile !== undefined) readSecrets(readTextFile(keyFile));
  } catch (cause) {
    yield [["backup", "keyFile"], `${keyFile}: ${showCause(cause)}`];
  }
}
