/** `synod certificate revoke`: makes all nodes refuse a key, with every certificate that it has or will get. */
import { failWith, ProgramError, readInput } from "@synod/cli/failure";
import { pathArgument } from "@synod/cli/path-flag";
import type { RevokedKey } from "@synod/node-state/internal";
import { readTextFile } from "@synod/node/internal";
import { errorMessage, isThere } from "@synod/storage/internal";
import { certificatesIn, identityOf, keyIdOf } from "@synod/transports/internal/network";
import * as Console from "effect/Console";
import * as Effect from "effect/Effect";
import * as Argument from "effect/cli/Argument";
import * as Command from "effect/cli/Command";
import { createPublicKey, type X509Certificate } from "node:crypto";
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { folderOfCluster } from "../node/cluster-folder.ts";
import { place } from "../connection/reach.ts";
import { lockAuthority } from "./authority-lock.ts";
import { askNodes, holderOf, unionOf, type Reports } from "./reports.ts";

interface Named extends RevokedKey {
  readonly file: string;
  /** Undefined if the file has only a key. */
  readonly certificate: X509Certificate | undefined;
}

const whileRevoked = "the others tell it nothing while it has the revoked key, so start it only with a new one";
const formerStillValid = "this earlier key of the folder is still accepted; if it is the leaked one, revoke this file";
const withoutMajority =
  "no majority of the members has the list yet, so the others could serve the key: keep a node that has it running while you start them";

export const revokeCommand = Command.make(
  "revoke",
  {
    files: pathArgument("FILE", "file").pipe(
      Argument.withDescription("A certificate or a key in PEM, or the folder of a client or node"),
      Argument.variadic({ min: 1 }),
    ),
    dir: folderOfCluster,
    ...place,
  },
  Effect.fnUntraced(
    function* ({ files, dir, ...flags }) {
      const given = yield* Effect.forEach(files, (file) => readInput(file, () => readNamed(file)));
      const formers = (yield* Effect.forEach(files, (file) => readInput(file, () => formersIn(file)))).flat();
      yield* lockAuthority(dir);
      const asked = yield* askNodes(dir, flags);
      const named = given.map((each) => withHolder(each, asked));
      const { keepRevoked, readRevoked } = yield* Effect.promise(() => import("@synod/node/internal/init"));
      const hasAuthority = yield* readInput(dir, () => isAuthorityOf(asked, dir));
      const all = unionOf([asked.revoked, hasAuthority ? yield* readRevoked(dir) : [], named.map(entryOf)]);
      const refusal = named.flatMap((each) => whyWrong(each, asked) ?? []).at(0) ?? whyHarmful(all, asked);
      if (refusal !== undefined) return yield* new ProgramError({ message: `${refusal}. Nothing was revoked` });

      const { confirmed, failures } = yield* Effect.promise(() => send(all, asked));
      if (confirmed.length === 0) return yield* new ProgramError({ message: failures.join("; ") });
      for (const { key, name } of named)
        yield* Console.log(`the key ${key.slice(0, 16)} of ${name} is revoked on node ${confirmed.join(", ")}`);
      for (const file of formers)
        if (!all.some(({ key }) => file.endsWith(`former-${key.slice(0, 16)}.pem`)))
          yield* Console.log(`${file}: ${formerStillValid}`);
      if (hasAuthority) yield* keepRevoked(dir, all);
      else if (named.some(({ certificate }) => certificate && identityOf(certificate)))
        yield* Console.log(
          `${dir} lacks the authority of this cluster; run this again with --dir, so that renew skips the key`,
        );
      for (const [node, why] of asked.silent) {
        if (named.some(({ name }) => name === `node ${node}`)) yield* Console.log(`${why}; ${whileRevoked}`);
        else yield* Console.log(`${why}; it gets the revoked keys as soon as it reaches another node`);
      }
      if (asked.members.filter((node) => confirmed.includes(node)).length <= asked.members.length / 2)
        failures.push(withoutMajority);
      if (failures.length > 0) return yield* new ProgramError({ message: failures.join("; ") });
    },
    Effect.scoped,
    failWith,
  ),
).pipe(Command.withDescription("Make all nodes refuse a leaked key for good, and close its connections"));

/** @throws Error */
function readNamed(path: string): Named {
  const found = statSync(path, { throwIfNoEntry: false });
  if (found === undefined) throw new Error("there is no such file or folder");
  const file = found.isDirectory() ? join(path, "certificate.pem") : path;
  const text = readTextFile(file);
  const [certificate] = certificatesIn(text);
  if (certificate === undefined && !/-----BEGIN (EC |RSA )?(PRIVATE|PUBLIC) KEY-----/.test(text))
    throw new Error("expected a certificate, or a key without a passphrase, in PEM");
  const name = certificate === undefined ? "an unknown holder" : holderOf(certificate);
  return { file, certificate, name, key: keyIdOf(certificate ?? createPublicKey(text)), atMs: Date.now() };
}

/** The files of the certificates that `renew --new-key` has kept in a folder. Each has its key's id in its name. @throws Error */
function formersIn(path: string): readonly string[] {
  const names = statSync(path).isDirectory() ? readdirSync(path) : [];
  return names.filter((name) => /^former-\w+\.pem$/.test(name)).map((name) => join(path, name));
}

/** A key alone does not say whose it is, but a node may show it. */
function withHolder(named: Named, { reports }: Reports): Named {
  const holder = reports.find(({ certificate }) => keyIdOf(certificate) === named.key);
  return holder === undefined ? named : { ...named, name: `node ${holder.node}` };
}

function entryOf({ key, name, atMs }: Named): RevokedKey {
  return { key, name, atMs };
}

function isAuthorityOf({ reports }: Reports, dir: string): boolean {
  const file = join(dir, "authority", "certificate.pem");
  const keys = isThere(file) ? certificatesIn(readTextFile(file)).map(keyIdOf) : [];
  return reports.some(({ authorities }) => authorities.some((each) => keys.includes(keyIdOf(each))));
}

/** Revoking such a key would change nothing, and the operator would believe that the leak is closed. */
function whyWrong({ file, key, certificate }: Named, { reports }: Reports): string | undefined {
  if (certificate?.ca === true || reports.some(({ authorities }) => authorities.map(keyIdOf).includes(key)))
    return `${file} belongs to an authority, which cannot be revoked; change it with synod certificate rotate`;
  const [named, own] = [certificate, reports[0]?.certificate].map((each) => each && identityOf(each)?.cluster);
  return named === undefined || named === own ? undefined : `${file} belongs to another cluster, ${named}`;
}

function whyHarmful(all: readonly RevokedKey[], { members, quorum, reports }: Reports): string | undefined {
  const keys = new Set(all.map(({ key }) => key));
  // The administrator who revokes always remains, so this is never the last one.
  if (reports.some(({ callerKey }) => keys.has(callerKey))) {
    return (
      "this command is connected with the key that it would revoke, which may be that of the last administrator. " +
      "First replace the key (synod certificate renew FOLDER --new-key), or use another administrator with --config"
    );
  }
  const running = reports.filter(({ node }) => members.includes(node));
  const hit = running.filter(({ certificate }) => keys.has(keyIdOf(certificate))).map(({ node }) => node);
  const left = running.length - hit.length;
  if (hit.length === 0 || left >= quorum) return undefined;
  return (
    `without node ${hit.join(" and ")}, only ${left} of ${members.length} members would run, but ${quorum} must. ` +
    "Start the other members, or first give the node a new key (synod certificate renew FOLDER --new-key), and then revoke the old one"
  );
}

/** Each node also tells the others, so one that confirms is enough. A node that is revoked closes its connections instead. */
async function send(revoked: readonly RevokedKey[], { cluster, reports }: Reports) {
  const remaining = reports.filter(({ certificate }) => !revoked.some(({ key }) => key === keyIdOf(certificate)));
  const answers = await Promise.allSettled(remaining.map(({ node }) => cluster.ask(node, "revoke", { revoked })));
  return {
    confirmed: remaining.filter((_, index) => answers[index]?.status === "fulfilled").map(({ node }) => node),
    failures: answers.flatMap((answer) => (answer.status === "rejected" ? [errorMessage(answer.reason)] : [])),
  };
}
