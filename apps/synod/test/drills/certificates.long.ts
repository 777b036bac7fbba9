import { connect, type RemoteCluster } from "@synod/client";
import { keysFromSecret } from "@synod/node";
import { NetworkTransport, type TlsKeys } from "@synod/transports/network";
import { endpointOfNode, identityOf, showPlace } from "@synod/transports/internal/network";
import { X509Certificate } from "node:crypto";
import { cpSync, readFileSync, renameSync, rmSync } from "node:fs";
import { expect, onTestFinished, test, vi } from "vitest";
import { runHere } from "../run-here.ts";
import { all, commandsUnder, Drill, patiently } from "./drill.ts";
import { keysIn, tunnelTo, watchAt } from "./etcd-tls.ts";
import { Load } from "./load.ts";

const timeout = 600_000;
const deadlineMs = patiently.timeout;

/** @param folder the certificates of the etcd client, for each process */
async function started(kind: "init" | "peers", folder: string): Promise<readonly [Drill, Load]> {
  const drill = await Drill.of(kind);
  drill.hasEtcdTls = true;
  await drill.startAll();
  for (const index of all) await drill.logged(index, "clients of etcd are served at https");
  const hosts = await Promise.all(all.map((index) => tunnelTo(drill.etcdAddressOf(index), drill.path(folder))));
  return [drill, await Load.on(drill, { hosts })];
}

/** Runs `synod certificate` in this process, which is faster. Returns all that it prints. */
async function certificate(drill: Drill, line: string): Promise<string> {
  const words = `${line} --dir D`.split(" ").map((word) => (/^(D|secret)(\/|$)/.test(word) ? drill.path(word) : word));
  const { stdout, stderr } = await runHere(["certificate", ...words]);
  return `${stdout}${stderr}`;
}

async function connectAs(
  drill: Drill,
  tls: TlsKeys,
  indexes: readonly number[] = all,
  limitMs = deadlineMs,
): Promise<RemoteCluster> {
  const cluster = await connect({
    endpoints: indexes.map((index) => drill.addressOf(index)),
    tls,
    deadlineMs: limitMs,
  });
  onTestFinished(() => cluster.close());
  return cluster;
}

/** A connection of each protocol to each process. The result waits until all are closed, and new ones are refused. */
async function openAll(
  drill: Drill,
  tls: TlsKeys,
  indexes: readonly number[] = all,
): Promise<(why: string) => Promise<void>> {
  const cluster = await connectAs(drill, tls);
  const watches = await Promise.all(indexes.map((index) => watchAt(drill.etcdAddressOf(index), tls)));
  expect(watches).toEqual(indexes.map(() => ({ isClosed: false })));
  return async (why) => {
    await vi.waitFor(async () => {
      expect(watches).toEqual(indexes.map(() => ({ isClosed: true })));
      for (const node of cluster.nodes.keys())
        await expect(cluster.ask(node, "status")).rejects.toThrow("not connected");
    }, patiently);
    await cluster.close();
    await expectRefused(drill, tls, indexes, why);
  };
}

async function expectRefused(drill: Drill, tls: TlsKeys, indexes: readonly number[], why: string): Promise<void> {
  const reasons = new RegExp(indexes.map((index) => `${drill.addressOf(index)}: [^;]*${why}`).join(".*"));
  // On a slow machine, the first attempt may end before the answer.
  await vi.waitFor(() => expect(connectAs(drill, tls, indexes, 300)).rejects.toThrow(reasons), patiently);
  for (const index of indexes) expect(await watchAt(drill.etcdAddressOf(index), tls)).toBeUndefined();
}

/** A node that is told of its revocation stops serving, so a mock with the keys of node 2 stands for one that continues. */
async function expectServerRefused(drill: Drill, tls: ReturnType<typeof keysIn>): Promise<void> {
  const about = { cluster: identityOf(new X509Certificate(tls.certificate))?.cluster, protocol: "multi", access: {} };
  let hangUps = 0;
  const mock = new NetworkTransport({
    ...{ endpoint: endpointOfNode(2), instance: "mock", tls },
    gate: { introduce: () => about, admit: () => ({ about }), recognise: () => undefined },
    events: { closed: () => (hangUps += 1) },
  });
  onTestFinished(() => mock.close());
  const endpoints = [drill.addressOf(0), showPlace(await mock.listen({ host: "127.0.0.1", port: 0 }))];
  await using client = await connect({ endpoints, tls: keysIn(drill.path("D/client")), deadlineMs });
  await vi.waitFor(() => expect(hangUps).toBeGreaterThan(0), patiently);
  await expect(client.ask(2, "status")).rejects.toThrow("not connected");
}

test(
  "a revoked key is refused by all nodes, after restarts, without a majority, and after a restore",
  { timeout },
  async () => {
    const [drill, load] = await started("init", "D/client");
    await certificate(drill, "client billing --may write");
    const billing = keysIn(drill.path("D/client-billing"));
    const node2 = keysIn(drill.path("D/node2"));
    expect(await certificate(drill, "revoke D/client")).toContain("last administrator");
    expect(await certificate(drill, "revoke D/authority/key.pem")).toContain("belongs to an authority");
    expect(await certificate(drill, "revoke D/node1/node.yaml")).toContain("expected a certificate");
    expect(await certificate(drill, "revoke D/node1 --config D/client-billing/synod.yaml")).toContain("`administer`");

    await drill.stop([2]);
    cpSync(drill.dataOf(2), drill.path("early"), { recursive: true });
    expect(await certificate(drill, "revoke D/node2")).toContain("only 1 of 3 members would run");
    const expectBillingOut = await openAll(drill, billing, [0, 1]);
    cpSync(drill.path("D/client-billing"), drill.path("D/copy"), { recursive: true });
    expect(await drill.follow("A key has leaked")).toMatch(
      /client billing is revoked on node 1, 2\nnode 3 is not connected/,
    );
    await expectBillingOut("key was revoked");
    expect(await certificate(drill, "renew D/copy")).toContain("its key is revoked");
    expect(await certificate(drill, "renew")).toMatch(/copy.certificate.pem: not renewed/);
    await (await connectAs(drill, keysIn(drill.path("D/client-billing")))).client().put("new", "key", { deadlineMs });
    await drill.startAll();
    await expectRefused(drill, billing, [2], "key was revoked");

    const expectNodeOut = await openAll(drill, node2);
    expect(await certificate(drill, "revoke D/node2/key.pem")).toContain("is revoked on node 1, 3");
    await expectNodeOut("key was revoked");
    await expectRefused(drill, keysIn(drill.path("D/client")), [1], "give it a new key");
    await expectServerRefused(drill, node2);
    await load.advance();
    await certificate(drill, "renew D/node2 --new-key");
    await vi.waitFor(async () => expect(await certificate(drill, "list")).toContain("node 2: key"), patiently);
    await load.expectIn(load.cluster);

    await drill.stop(all);
    drill.start(0);
    await expectRefused(drill, billing, [0], "key was revoked");
    await drill.stop(all);
    renameSync(drill.dataOf(0), drill.path("survivor"));
    await drill.lose([1, 2]);
    await drill.run("synod recover --dir D --from early");
    expect(readFileSync(`${drill.dataOf(0)}/revoked.json`, "utf8")).toMatch(/client billing.*node 2/);
    await drill.lose(all);
    // Only the replicated state has the keys now, as in a backup.
    for (const folder of ["survivor", "D/authority"]) rmSync(drill.path(`${folder}/revoked.json`));
    await drill.run("synod recover --dir D --from survivor");
    await drill.startAll();
    for (const index of all) await drill.logged(index, /(clients of etcd are served at[^]*){2}/);
    await expectRefused(drill, billing, all, "key was revoked");
    await load.expectIn(load.cluster);
  },
);

test("the authority changes without a failed call, and then the old one is refused", { timeout }, async () => {
  const [drill, load] = await started("init", "D/client");
  const [trust = "", sign = "", finish = ""] = commandsUnder("The key of the authority has leaked");
  expect(await certificate(drill, "rotate sign")).toContain("the next step is: synod certificate rotate trust");
  await certificate(drill, "client away --may read");
  renameSync(drill.path("D/client-away"), drill.path("away"));
  const before = keysIn(drill.path("D/client"));

  await drill.run(trust);
  await load.advance();
  expect(await certificate(drill, "rotate finish")).toContain("the next step is: synod certificate rotate sign");
  const old = keysIn(drill.path("D/client"));
  const service = await connectAs(drill, old);
  await drill.run(sign);
  await load.advance();
  expect(await certificate(drill, "rotate finish")).toMatch(
    /^\(error\) administrator still shows a certificate of the old/,
  );
  expect(() => service.renewTls({ ...old, key: "damaged" })).toThrow("expected PEM texts");
  service.renewTls(keysIn(drill.path("D/client")));
  const watches = await Promise.all(all.map((index) => watchAt(drill.etcdAddressOf(index), old)));
  await drill.run(finish);

  await vi.waitFor(() => expect(watches).toEqual(all.map(() => ({ isClosed: true }))), patiently);
  await expectRefused(drill, old, all, "signed by another authority");
  expect(keysIn(drill.path("D/node1")).authority).not.toContain(before.authority);
  await service.client().put("still", "connected", { deadlineMs });
  await load.advance();
  await load.expectIn(load.cluster);
  expect(load.failures).toEqual([]);

  renameSync(drill.path("away"), drill.path("D/client-away"));
  await certificate(drill, "renew D/client-away");
  const away = await connectAs(drill, keysIn(drill.path("D/client-away")));
  expect(await away.client().get("still", { deadlineMs })).toBe("connected");
});

test("the secret of peers changes without a failed call, and then the old one is refused", { timeout }, async () => {
  const [drill, load] = await started("peers", "data-0/tls");
  const [prepare = "", both = "", newFirst = "", onlyNew = ""] = commandsUnder("The secret of the peers has leaked");
  const list = `list --endpoints ${drill.addressOf(0)} --secret-file secret`;
  const run = async (line: string, trusts: RegExp): Promise<void> => {
    await drill.run(line);
    await vi.waitFor(async () => expect((await certificate(drill, list)).match(trusts)).toHaveLength(3), patiently);
    await load.advance();
  };
  await drill.run(prepare);
  const [, first] = /trusts (\w+)/.exec(await certificate(drill, list)) ?? [];
  await run(both, new RegExp(`trusts ${first} \\(its signer\\), \\w+$`, "gm"));
  const expectOldOut = await openAll(drill, keysFromSecret(readFileSync(drill.path("secret"), "utf8")));
  await run(newFirst, new RegExp(`trusts \\w+ \\(its signer\\), ${first}$`, "gm"));
  await run(onlyNew, new RegExp(`trusts (?!${first})\\w+ \\(its signer\\)$`, "gm"));

  await expectOldOut("signed by another authority");
  await load.advance();
  await load.expectIn(load.cluster);
  expect(load.failures).toEqual([]);
});
