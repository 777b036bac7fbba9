import { membersOf } from "@synod/client/internal/prompt";
import { joinCluster, makeNodeFolder, Node } from "@synod/node/internal";
import { freePorts } from "@synod/transports/network";
import * as Effect from "effect/Effect";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { newFolder } from "./folders.ts";
import { patient } from "./patience.ts";
import { newThreeNodes, startAll } from "./three-nodes.ts";

const patiently = { timeout: 60_000, interval: 100 };

test("a leader hands over before it stops, and nodes log elections, snapshots and catching up", async () => {
  await using world = await newThreeNodes({ snapshotBytes: 100_000, segmentBytes: 100_000 });
  const nodes = await startAll(world);
  await using cluster = await world.connect();
  for (let key = 0; key < 40; key++) await cluster.client().put(`key ${key}`, "x".repeat(50_000), patient);
  const { leader } = await cluster.status();
  await vi.waitFor(() => expect(world.notices.join("\n")).toContain(`node ${leader} leads in ballot`), patiently);
  await vi.waitFor(() => expect(world.notices.join("\n")).toMatch(/has written a snapshot of slot \d+/), patiently);

  await nodes[leader - 1]?.close();
  // An election would begin only after some hundred milliseconds without the leader.
  const states = await Promise.all(nodes.filter((_, index) => index !== leader - 1).map((node) => node.status()));
  expect(states.flatMap(({ roles }) => roles.map(({ report }) => report?.status["state"]))).toContain("leading");

  const [port = 0] = await freePorts(1);
  const [first] = world.configs;
  if (first === undefined) throw new Error("there is no node");
  const place = { host: "127.0.0.1", port };
  const config = { ...first, node: 4, joining: true, listen: place, advertise: place, data: join(newFolder(), "data") };
  await Effect.runPromise(makeNodeFolder(config));
  await using _fourth = await Node.start(config, { onNotice: (notice) => world.notices.push(notice) });
  await cluster.replace(leader, 4);
  await vi.waitFor(
    () => expect(world.notices).toContain("node 4 has installed the snapshot of another node"),
    patiently,
  );
}, 180_000);

test("instances of a service form a cluster with joinCluster, and one returns without its folder", async () => {
  const folder = newFolder();
  const peers = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
  const notices: string[] = [];
  const start = (index: number, secret = "the secret of this service", signal?: AbortSignal) =>
    joinCluster({
      ...{ peers, secret, signal, listen: peers[index], data: join(folder, `${index}`) },
      settings: { observe: "127.0.0.1:0" },
      onNotice: (notice) => notices.push(notice),
    });
  const early = new AbortController();
  const cancelled = start(0, undefined, early.signal);
  early.abort(new Error("not wanted"));
  await expect(cancelled).rejects.toThrow("not wanted");
  const [first, second, third] = await Promise.all([start(0), start(1), start(2)]);
  await using _first = first;
  await using _second = second;
  await third.client().put("greeting", "hello", patient);
  await third.close();
  rmSync(join(folder, "2"), { recursive: true });

  await expect(start(2, "short")).rejects.toThrow("expected a secret of at least 16 characters");
  const waiting = new AbortController();
  const stranger = start(2, "the secret of another service", waiting.signal);
  await vi.waitFor(() => expect(notices.join("\n")).toContain("a new cluster needs every listed peer"), patiently);
  waiting.abort(new Error("enough"));
  await expect(stranger).rejects.toThrow("enough");

  await using returned = await start(2);
  // A rollout may stop the next instance now.
  expect(membersOf((await returned.status()).roles)).toContain(4);
  expect(await returned.client().get("greeting", patient)).toBe("hello");
  await vi.waitFor(() => expect(notices.join("\n")).toMatch(/node 4 has replaced node \d/), patiently);

  await returned.close();
  const disks = join(folder, "2", "node-4", "disks.json");
  writeFileSync(disks, readFileSync(disks, "utf8").replace("-", "+"));
  writeFileSync(join(folder, "2", "lock.sqlite"), "this is no database, but damage".repeat(20));
  await using _healed = await start(2);
  await vi.waitFor(() => expect(notices.join("\n")).toContain("node 5 has replaced node 4"), patiently);
}, 180_000);
