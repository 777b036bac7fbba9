/** Renews the certificates in the folders of nodes and clients. */
import { ConfigurationError } from "@synod/calls/internal";
import { keyIdOf, type Identity } from "@synod/transports/internal/network";
import * as Effect from "effect/Effect";
import { X509Certificate } from "node:crypto";
import { join, resolve } from "node:path";
import { renewCertificate, replaceKey } from "../certificates/authority.ts";
import { readAuthority } from "./authority-folder.ts";
import { certificateNames } from "./config-text.ts";
import { namesIn, replaceFile, replaceFiles } from "./folders.ts";
import { readHolders, requireOwnKey, updateTrust } from "./holders.ts";
import { readRevoked } from "./revoked-file.ts";

export interface Renewed {
  readonly file: string;
  readonly identity: Identity;
  readonly until: string;
  /** Set if the certificate was left as it is, because its key is revoked. */
  readonly isRevoked?: true;
  /** If the key was replaced and is not revoked yet, the file in which its certificate is kept. */
  readonly former?: string;
  /** The files of keys that earlier calls have replaced, and that are not revoked either. */
  readonly earlier?: readonly string[];
  /** The file of the trusted authorities, if it was changed too. */
  readonly authorityFile?: string;
}

/**
 * Renews the certificates in all or some folders of a cluster. A folder that is named must not have a revoked key.
 *
 * @param newKey whether the holders get new keys; by default, the keys stay the same
 */
export const renewCertificates = Effect.fnUntraced(function* (
  dir: string,
  folders: readonly string[] = [],
  { newKey = false }: { readonly newKey?: boolean } = {},
): Effect.fn.Return<readonly Renewed[], ConfigurationError> {
  const ofAuthority = yield* readAuthority(resolve(dir));
  const { authority } = ofAuthority;
  const { validTo } = new X509Certificate(authority.certificate);
  if (Date.parse(validTo) < Date.now()) {
    const message = `the authority expired on ${validTo}, and so would each certificate; change it with synod certificate rotate`;
    return yield* new ConfigurationError({ message });
  }
  const revoked = new Set((yield* readRevoked(resolve(dir))).map(({ key }) => key));
  const holders = yield* readHolders(dir, folders, ofAuthority);
  const refused = holders.find(({ old }) => revoked.has(keyIdOf(old)));
  if (refused !== undefined && folders.length > 0 && !newKey) {
    const message = `${refused.file}: cannot be renewed: its key is revoked; give it a new key with --new-key`;
    return yield* new ConfigurationError({ message });
  }
  for (const { folder, old } of newKey ? [] : holders)
    if (!revoked.has(keyIdOf(old))) yield* requireOwnKey(folder, old);
  const renewed: Renewed[] = [];
  for (const { folder, file, identity, old } of holders) {
    const isRevoked = revoked.has(keyIdOf(old));
    if (isRevoked && !newKey) {
      renewed.push({ file, identity, until: old.validTo, isRevoked });
      continue;
    }
    // The folder may have been elsewhere while the authority was changed.
    const authorityFile = yield* updateTrust(folder, ofAuthority);
    const former = newKey && !isRevoked ? formerName(keyIdOf(old)) : undefined;
    // An interrupted call has not told anyone of its files.
    const earlier = newKey ? yield* unrevokedFormers(folder, [...revoked, keyIdOf(old)]) : [];
    if (former !== undefined) yield* replaceFile(folder, former, old.toString());
    const replaced = newKey ? replaceKey(authority, old.toString()) : undefined;
    const text = replaced?.certificate ?? renewCertificate(authority, old.toString());
    const key = replaced && { [certificateNames.key]: replaced.key };
    yield* replaceFiles(folder, { ...key, [certificateNames.certificate]: text });
    const until = new X509Certificate(text).validTo;
    renewed.push({
      file,
      identity,
      until,
      ...(former !== undefined && { former: join(folder, former) }),
      ...(earlier.length > 0 && { earlier }),
      ...(authorityFile !== undefined && { authorityFile }),
    });
  }
  return renewed;
});

/** The files with former certificates in a folder, except those of the keys with these ids. */
function unrevokedFormers(folder: string, except: readonly string[]): Effect.Effect<string[], ConfigurationError> {
  const leftOut = new Set(except.map(formerName));
  return Effect.map(namesIn(folder), (names) =>
    names.filter((name) => /^former-\w+\.pem$/.test(name) && !leftOut.has(name)).map((name) => join(folder, name)),
  );
}

function formerName(keyId: string): string {
  return `former-${keyId.slice(0, 16)}.pem`;
}
