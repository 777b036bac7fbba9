/**
 * Reads the keys of a node from their files, and reads them again when they change, so that certificates can be renewed
 * without a restart.
 */
import { errorMessage, StorageError } from "@synod/storage/internal";
import type { TlsKeys } from "@synod/transports/network";
import { secureContextOf, type RenewableKeys } from "@synod/transports/internal/network";
import * as Effect from "effect/Effect";
import type * as Scope from "effect/Scope";
import { checkCertificateFiles, checkNodeFiles, keysIn } from "./certificates/certificate-files.ts";
import { renewKeys, watchFiles } from "./certificates/renewable-keys.ts";
import type { CertificateFiles, NodeConfig } from "./config/node-config.ts";

/** A node and its certificate files. */
export type KeyHolder = Pick<NodeConfig, "cluster" | "node" | "tls" | "isPeer">;

export class KeysError extends StorageError {
  constructor({ certificate }: CertificateFiles, cause: unknown) {
    super("io", certificate, `the certificate, its key or the authority cannot be used: ${errorMessage(cause)}`, {
      cause,
    });
  }
}

/** Undefined for a network without TLS. */
export function readKeys({ tls, ...holder }: KeyHolder): Effect.Effect<TlsKeys | undefined, StorageError> {
  if (tls === "plain") return Effect.succeed(undefined);
  return Effect.try({ try: () => keysOf(tls, holder), catch: (cause) => new KeysError(tls, cause) });
}

/**
 * Renews `keys` once their files pass the same checks as at a start. Until then it reports the fault, and the node keeps its current
 * keys: with a half-written file, it would refuse every connection. A new list of revoked certificates is taken even then.
 */
export function followKeys(
  { tls, ...holder }: KeyHolder,
  keys: RenewableKeys,
  onNotice: (notice: string) => void,
): Effect.Effect<void, never, Scope.Scope> {
  if (tls === "plain") return Effect.void;
  const read = (): void => void renewKeys(keys, tls.crl, () => keysOf({ ...tls, crl: undefined }, holder));
  const failed = (cause: unknown): void =>
    onNotice(`${new KeysError(tls, cause).message}; the node continues with its present certificate`);
  return Effect.acquireRelease(
    Effect.sync(() => watchFiles(Object.values(tls), read, failed)),
    (stop) => Effect.sync(stop),
  ).pipe(Effect.asVoid);
}

/** @throws Error when the files do not belong to the node, or are not valid now */
function keysOf(files: CertificateFiles, holder: Omit<KeyHolder, "tls">): TlsKeys {
  const keys = keysIn(holder.isPeer === true ? checkCertificateFiles(files) : checkNodeFiles(files, holder));
  // OpenSSL checks more than the code above, such as the length of the key.
  secureContextOf(keys);
  return keys;
}
