/** The folders of a cluster's nodes and clients, as far as the authority needs them. */
import { ConfigurationError } from "@synod/calls/internal";
import { isThere } from "@synod/storage/internal";
import { certificatesIn, identityOf, keyIdOf } from "@synod/transports/internal/network";
import * as Effect from "effect/Effect";
import * as Option from "effect/Option";
import { createPublicKey, X509Certificate } from "node:crypto";
import { readdirSync, statSync } from "node:fs";
import { join, resolve } from "node:path";
import { showCause } from "../config/sources.ts";
import { readTextFile } from "../config/text-file.ts";
import type { AuthorityFolder } from "./authority-folder.ts";
import { certificateNames } from "./config-text.ts";
import { replaceFile } from "./folders.ts";

/** Reads the certificates of these folders, or else of all in `dir`. A present or former authority must have signed each. */
export const readHolders = Effect.fnUntraced(function* (
  dir: string,
  folders: readonly string[],
  ofAuthority: AuthorityFolder,
) {
  const chosen = folders.length > 0 ? folders.map((folder) => resolve(folder)) : yield* holdersIn(resolve(dir));
  return yield* Effect.forEach(chosen, (folder) => readHolder(folder, ofAuthority));
});

/**
 * Adds the present authorities to a holder's file, and removes the former ones. Those that the operator has added stay.
 * Returns the file if it has changed.
 */
export const updateTrust = Effect.fnUntraced(function* (folder: string, { authority, former }: AuthorityFolder) {
  const file = join(folder, certificateNames.authority);
  const changed = yield* Effect.try({
    try: () => {
      const present = isThere(file) ? certificatesIn(readTextFile(file)) : [];
      const wanted = new Map(
        [...present, ...certificatesIn(authority.trusted ?? "")].map((each) => [keyIdOf(each), each]),
      );
      for (const each of certificatesIn(former)) wanted.delete(keyIdOf(each));
      const text = [...wanted.values()].join("");
      return text === present.join("") ? undefined : text;
    },
    catch: (cause) => new ConfigurationError({ message: `${file}: cannot be read: ${showCause(cause)}` }),
  });
  if (changed !== undefined) yield* replaceFile(folder, certificateNames.authority, changed);
  return changed === undefined ? undefined : file;
});

/** Fails if the folder has a key that does not belong to its certificate, as after a `renew --new-key` that was killed. */
export function requireOwnKey(folder: string, certificate: X509Certificate): Effect.Effect<void, ConfigurationError> {
  const file = join(folder, certificateNames.key);
  const message = `${file} is not the key of the certificate beside it; run synod certificate renew ${folder} --new-key`;
  // A renewal needs no key, so the operator may have removed or encrypted it.
  const keyId = Effect.option(Effect.try(() => keyIdOf(createPublicKey(readTextFile(file)))));
  return Effect.flatMap(keyId, (id) =>
    Option.exists(id, (each) => each !== keyIdOf(certificate)) ? new ConfigurationError({ message }) : Effect.void,
  );
}

/** The folders that contain a certificate of a node or client. */
function holdersIn(dir: string): Effect.Effect<readonly string[], ConfigurationError> {
  return Effect.try({
    try: () =>
      readdirSync(dir)
        .filter((name) => name !== "authority" && name !== "lost+found" && holdsCertificate(join(dir, name)))
        .map((name) => join(dir, name)),
    catch: (cause) =>
      new ConfigurationError({ message: `${Object(cause).path ?? dir}: cannot be read: ${showCause(cause)}` }),
  });
}

function holdsCertificate(path: string): boolean {
  return (
    statSync(path, { throwIfNoEntry: false })?.isDirectory() === true &&
    isThere(join(path, certificateNames.certificate))
  );
}

function readHolder(folder: string, { settings: { cluster }, authority, former }: AuthorityFolder) {
  const file = join(folder, certificateNames.certificate);
  return Effect.try({
    try: () => {
      const old = new X509Certificate(readTextFile(file));
      const identity = identityOf(old);
      const isOurs = certificatesIn(`${authority.trusted}${former}`).some(({ publicKey }) => old.verify(publicKey));
      if (identity?.cluster !== cluster || !isOurs) throw new Error(`it does not belong to the cluster ${cluster}`);
      return { folder, file, identity, old };
    },
    catch: (cause) => new ConfigurationError({ message: `${file}: cannot be renewed: ${showCause(cause)}` }),
  });
}
