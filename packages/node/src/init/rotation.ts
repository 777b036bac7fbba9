/**
 * Changes the authority of a cluster in three steps. After each, the operator copies files to all machines, so that old and new
 * certificates work side by side in between. Each step can be repeated after an interruption.
 */
import { ConfigurationError } from "@synod/calls/internal";
import { certificatesIn, keyIdOf } from "@synod/transports/internal/network";
import * as Effect from "effect/Effect";
import { X509Certificate } from "node:crypto";
import { join, resolve } from "node:path";
import { nextAuthority } from "../certificates/authority.ts";
import { changeNames, readAuthority, type AuthorityFolder } from "./authority-folder.ts";
import { certificateNames } from "./config-text.ts";
import { removeFile, renameFile, replaceFile } from "./folders.ts";
import { readHolders, updateTrust } from "./holders.ts";
import { renewCertificates } from "./renewal.ts";
import { readRevoked } from "./revoked-file.ts";

/** The certificate of the new authority in PEM, and whether it signs; undefined unless a change is under way. */
export function rotationOf(dir: string) {
  return Effect.map(
    readAuthority(resolve(dir)),
    ({ next }) => next && { certificate: next.certificate, signs: next.signs },
  );
}

/** Makes a new authority, which all holders trust beside the old one. Returns the files to copy. */
export const trustNewAuthority = Effect.fnUntraced(function* (dir: string) {
  const ofAuthority = yield* readAuthority(resolve(dir));
  yield* readHolders(dir, [], ofAuthority);
  if (ofAuthority.next === undefined) {
    const { certificate, key } = nextAuthority(ofAuthority.settings.cluster);
    yield* replaceFile(join(dir, "authority"), changeNames.trusted, `${certificate}${key}`);
  }
  return yield* updateAll(dir);
});

/** The new authority signs the certificates of all holders, except those with revoked keys. Returns the files to copy. */
export const signWithNewAuthority = Effect.fnUntraced(function* (dir: string) {
  const { next } = yield* readAuthority(resolve(dir));
  if (next === undefined) return yield* tooEarly("trust");
  if (!next.signs) yield* renameFile(join(dir, "authority"), changeNames.trusted, changeNames.signing);
  return (yield* renewCertificates(dir)).flatMap(({ file, isRevoked }) => (isRevoked ? [] : [file]));
});

/** No holder trusts the old authority any more. Returns the files to copy. */
export const removeOldAuthority = Effect.fnUntraced(function* (dir: string) {
  const folder = join(dir, "authority");
  const ofAuthority = yield* readAuthority(resolve(dir));
  const { authority, next, former } = ofAuthority;
  if (next?.signs !== true) return yield* tooEarly(next === undefined ? "trust" : "sign");
  yield* requireAllSigned(dir, ofAuthority, new X509Certificate(next.certificate));
  const known = new Set(certificatesIn(`${former}${authority.trusted}`).map(String));
  known.delete(String(certificatesIn(next.certificate)[0]));
  yield* replaceFile(folder, changeNames.former, [...known].join(""));
  const files = yield* updateAll(dir);
  yield* replaceFile(folder, certificateNames.certificate, next.certificate);
  yield* replaceFile(folder, certificateNames.key, next.key);
  yield* removeFile(folder, changeNames.signing);
  return files;
});

/** `sign` may have been interrupted. */
const requireAllSigned = Effect.fnUntraced(function* (dir: string, ofAuthority: AuthorityFolder, by: X509Certificate) {
  const revoked = new Set((yield* readRevoked(resolve(dir))).map(({ key }) => key));
  const holders = yield* readHolders(dir, [], ofAuthority);
  const left = holders.find(({ old }) => !old.verify(by.publicKey) && !revoked.has(keyIdOf(old)));
  if (left === undefined) return;
  const message = `the new authority has not signed ${left.file}; the next step is: synod certificate rotate sign`;
  return yield* new ConfigurationError({ message });
});

const updateAll = Effect.fnUntraced(function* (dir: string) {
  const ofAuthority = yield* readAuthority(resolve(dir));
  const holders = yield* readHolders(dir, [], ofAuthority);
  for (const { folder } of holders) yield* updateTrust(folder, ofAuthority);
  return holders.map(({ folder }) => join(folder, certificateNames.authority));
});

function tooEarly(step: "trust" | "sign"): ConfigurationError {
  const state =
    step === "trust" ? "no change of the authority is under way" : "the new authority has signed nothing yet";
  return new ConfigurationError({ message: `${state}; the next step is: synod certificate rotate ${step}` });
}
