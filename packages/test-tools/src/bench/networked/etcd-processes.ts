/**
 * Starts three durable members of etcd with TLS, and connects to them with the npm package etcd3. They use the
 * certificates of a Synod cluster, which work for etcd, too.
 */
import { freePorts } from "@synod/transports/network";
import * as Effect from "effect/Effect";
import type * as Scope from "effect/Scope";
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { attempt, ProgramError } from "@synod/cli/failure";
import type { Contender } from "./contender.ts";
import { startServer, type Members } from "./processes.ts";

/** The version of the installed `etcd`; undefined when there is none. */
export function etcdVersion(): string | undefined {
  const { stdout } = spawnSync("etcd", ["--version"], { encoding: "utf8" });
  return /etcd Version: (\S+)/.exec(stdout ?? "")?.[1];
}

/** @param synodFolder the folder with the certificates of a Synod cluster's nodes */
export const startMembers = Effect.fnUntraced(function* (
  folder: string,
  synodFolder: string,
): Effect.fn.Return<Members, ProgramError, Scope.Scope> {
  const ports = yield* attempt(() => freePorts(6));
  const members = [0, 1, 2].map((index) => ({
    name: `member${index + 1}`,
    clients: `https://127.0.0.1:${ports[index]}`,
    peers: `https://127.0.0.1:${ports[index + 3]}`,
    keys: join(synodFolder, `node${index + 1}`),
  }));
  const initial = members.map(({ name, peers }) => `${name}=${peers}`).join(",");
  const servers = yield* Effect.forEach(members, ({ name, clients, peers, keys }) => {
    const [certificate, key, authority] = ["certificate.pem", "key.pem", "authority.pem"].map((file) =>
      join(keys, file),
    );
    return startServer("etcd", [
      ...["--name", name, "--data-dir", join(folder, "etcd", name), "--log-level", "error"],
      ...["--listen-client-urls", clients, "--advertise-client-urls", clients],
      ...["--listen-peer-urls", peers, "--initial-advertise-peer-urls", peers],
      ...["--initial-cluster", initial, "--initial-cluster-state", "new"],
      ...[`--cert-file=${certificate}`, `--key-file=${key}`, `--trusted-ca-file=${authority}`, "--client-cert-auth"],
      ...[`--peer-cert-file=${certificate}`, `--peer-key-file=${key}`, `--peer-trusted-ca-file=${authority}`],
      "--peer-client-cert-auth",
    ]);
  });
  return { servers, endpoints: members.map(({ clients }) => clients) };
});

/** @param synodFolder the folder with the certificates of a Synod cluster's nodes and client */
export const startEtcd = Effect.fnUntraced(function* (
  folder: string,
  synodFolder: string,
): Effect.fn.Return<Contender, ProgramError, Scope.Scope> {
  const { Etcd3 } = yield* Effect.tryPromise({
    try: () => import("etcd3"),
    catch: () => new ProgramError({ message: "measuring etcd needs the package etcd3: npm install etcd3" }),
  });
  const { servers, endpoints } = yield* startMembers(folder, synodFolder);
  const own = join(synodFolder, "client");
  const credentials = {
    rootCertificate: readFileSync(join(own, "authority.pem")),
    certChain: readFileSync(join(own, "certificate.pem")),
    privateKey: readFileSync(join(own, "key.pem")),
  };
  const open = (hosts: readonly string[]) =>
    Effect.acquireRelease(
      Effect.sync(() => new Etcd3({ hosts: [...hosts], credentials })),
      (opened) => Effect.sync(() => opened.close()),
    );
  const client = yield* open(endpoints);
  /** One connection to each member, for questions that only this member can answer. */
  const each = yield* Effect.forEach(endpoints, (endpoint) => open([endpoint]));
  const leads = (member: (typeof each)[number]): Promise<boolean> =>
    member.maintenance.status().then(
      ({ leader, header }) => leader !== "0" && leader === header.member_id,
      // The member is down, or has not started yet.
      () => false,
    );
  yield* attempt(() => readyWithin(60_000, () => client.put("ready").value("").exec()));
  return {
    name: `etcd ${etcdVersion()}`,
    servers,
    put: (key, value) => client.put(key).value(value).exec(),
    read: (key) => client.get(key).string(),
    leader: async () => servers[(await Promise.all(each.map(leads))).indexOf(true)],
    isBack: async (server) => (await each[servers.indexOf(server)]?.maintenance.status())?.leader !== "0",
  };
});

/** Members refuse requests while they start. */
async function readyWithin(timeMs: number, ask: () => Promise<unknown>): Promise<void> {
  const until = performance.now() + timeMs;
  for (;;) {
    try {
      await ask();
      return;
    } catch (failure) {
      if (performance.now() > until) throw failure;
      await new Promise((later) => setTimeout(later, 200));
    }
  }
}
