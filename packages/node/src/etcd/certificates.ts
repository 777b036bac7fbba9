/** The certificates of a node that serves clients of etcd. They follow their files, so a renewal needs no restart. */
import { ConfigurationError } from "@synod/calls/internal";
import { certificatesIn, RenewableKeys } from "@synod/transports/internal/network";
import type { TlsKeys } from "@synod/transports/network";
import { createPrivateKey, X509Certificate } from "node:crypto";
import { createSecureContext } from "node:tls";
import * as Effect from "effect/Effect";
import type * as Scope from "effect/Scope";
import { readCrlFile } from "../certificates/crl-file.ts";
import { renewKeys, watchFiles } from "../certificates/renewable-keys.ts";
import type { NodeConfig } from "../config/node-config.ts";
import { readTextFile } from "../config/text-file.ts";

type Files = Exclude<NonNullable<NodeConfig["etcdTls"]>, "plain">;

/** The keys that are configured for clients of etcd only; undefined if these clients use no TLS. */
export const followEtcdKeys = Effect.fnUntraced(function* (
  files: Files | "plain",
  tell: (notice: string) => void,
): Effect.fn.Return<RenewableKeys | undefined, ConfigurationError, Scope.Scope> {
  if (files === "plain") return undefined;
  const keys = new RenewableKeys(
    yield* Effect.try({
      try: () => keysOf(files),
      catch: (cause) => new ConfigurationError({ message: faultOf(cause), cause }),
    }),
  );
  const read = (): void =>
    void renewKeys(keys, files.crl, () => requireUnexpired(keysOf({ ...files, crl: undefined }), files));
  const failed = (cause: unknown): void => tell(`${faultOf(cause)}; the node continues with the present one`);
  yield* Effect.acquireRelease(
    Effect.sync(() => watchFiles(Object.values(files), read, failed)),
    (stop) => Effect.sync(stop),
  );
  return keys;
});

/** @throws Error when a file is missing or incomplete, or the key does not belong to the certificate */
export function keysOf(files: Files): TlsKeys {
  const certificate = readTextFile(files.certificate);
  const key = readTextFile(files.key);
  const authority = files.authority === undefined ? "" : readTextFile(files.authority);
  // TLS itself accepts empty texts. An empty file for the authority would then admit clients without a certificate.
  if (files.authority !== undefined && !authority.includes("CERTIFICATE-----")) {
    throw new Error(`${files.authority} contains no certificate`);
  }
  if (authority.split("-----BEGIN ").length !== authority.split(/-----END [A-Z0-9 ]+-----/).length) {
    throw new Error(`${files.authority} is incomplete`);
  }
  // Throws for a damaged certificate, which TLS would skip.
  certificatesIn(authority);
  if (!new X509Certificate(certificate).checkPrivateKey(createPrivateKey(key))) {
    throw new Error(`${files.key} is not the key of ${files.certificate}`);
  }
  createSecureContext({ cert: certificate, key });
  return { authority, certificate, key, crl: files.crl === undefined ? undefined : readCrlFile(files.crl) };
}

/** A certificate that clients would refuse must not replace one that works. @throws Error */
function requireUnexpired(keys: TlsKeys, files: Files): TlsKeys {
  // Clients may not need the authorities after its issuer.
  for (const { validTo } of certificatesIn(keys.certificate ?? "").slice(0, 2))
    if (Date.parse(validTo) < Date.now()) throw new Error(`${files.certificate} expired on ${validTo}`);
  return keys;
}

function faultOf(cause: unknown): string {
  return `the certificate for clients of etcd cannot be read: ${String(cause)}`;
}
