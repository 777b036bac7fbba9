/** Three instances of a service call their machines all the time, while each release replaces them one by one. */
import { connect } from "@synod/client";
import { keysFromSecret } from "@synod/node";
import { freePorts } from "@synod/transports/network";
import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { patiently, secret } from "./peers.ts";
import { newFolder, Script, type Program } from "./program.ts";

const first = `version: 1, initial: () => ({ sold: 0 }), queries: { sold: (state) => state.sold },
  commands: { sell: (state) => [++state.sold, 1, "first"] }`;
const second = `version: 2, initial: () => ({ orders: [0] }), queries: { sold: (state) => state.orders[0] },
  commands: { sell: (state) => [++state.orders[0], 2, "migrated"] }, migrate: ({ sold }) => ({ orders: [sold] })`;
const broken = `version: 3, initial: () => ({}), commands: { sell: () => [0, 3, "broken"] }, migrate() { throw new Error("a typo"); }`;
const visits = `defineMachine(import.meta, { name: "visits", version: 1, initial: () => [0], commands: { add: (state) => ++state[0] } })`;

function service(shop: string, hasVisits = false): string {
  return `import { defineMachine, joinCluster } from "synod";
  import { once } from "node:events";
  const shop = defineMachine(import.meta, { name: "shop", ${shop} });
  const visits = ${hasVisits ? visits : undefined};
  const cluster = await joinCluster({ machines: visits ? [shop, visits] : [shop] });
  const [orders, options] = [cluster.clientOf(shop), { deadlineMs: 60_000 }];
  let isRunning = true;
  process.once("SIGTERM", () => (isRunning = false));
  for (; isRunning; await once(process.stdin, "data")) {
    try {
      if (visits) await cluster.clientOf(visits).add(undefined, options);
      const [number, version, code] = await orders.sell(undefined, options);
      console.log("sold", number, "with", code);
      if (version < shop.version) throw new Error("older code has run the call");
      if ((await orders.sold(undefined, options)) < number) throw new Error("the query has missed the command");
    } catch (failure) {
      console.log("failed:", failure.message);
    }
  }
  process.stdin.destroy();
  await cluster.close();`;
}

const releases = {
  first: service(first),
  edited: service(first.replace("first", "edited")),
  migrated: service(second),
  extended: service(second, true),
  broken: service(broken, true),
};
type Release = keyof typeof releases;

test("a rolling deploy fails no call, and no call is run by older code", { timeout: 600_000 }, async () => {
  const folder = newFolder();
  const ports = await freePorts(6);
  const peers = ports.slice(0, 3).map((port) => `127.0.0.1:${port}`);
  mkdirSync(join(folder, "node_modules"));
  symlinkSync(join(import.meta.dirname, "../../.."), join(folder, "node_modules/synod"));
  for (const [name, text] of Object.entries(releases)) writeFileSync(join(folder, `${name}.mjs`), text);
  onTestFinished(() => void vi.unstubAllEnvs());

  const all: { readonly release: Release; readonly program: Program }[] = [];
  const running = new Map<number, Program>();
  // An instance calls its machines when it gets a line. At full speed, they would slow the start of the next one.
  let isOver = false;
  const request = (): boolean => (running.forEach((program) => program.send("\n")), isOver);
  const requesting = vi.waitUntil(request, { timeout: 600_000, interval: 100 });
  onTestFinished(async () => void ((isOver = true), await requesting));
  /** Waits until each instance has made further calls. */
  const goOn = (count: number) =>
    Promise.all([...running.values()].map((program) => program.answered(program.rest().length + count)));
  const stop = async (peer: number) => expect(await running.get(peer)?.signal("SIGTERM")).toMatchObject({ code: 0 });
  const start = (peer: number, release: Release): void => {
    const own = { LISTEN: peers[peer], OBSERVE: `127.0.0.1:${ports[peer + 3]}`, DATA: join(folder, `data${peer}`) };
    for (const [name, value] of Object.entries({ ...own, PEERS: peers.join(), SECRET: secret }))
      vi.stubEnv(`SYNOD_${name}`, value);
    const program = new Script(join(folder, `${release}.mjs`));
    running.set(peer, program);
    all.push({ release, program });
  };
  const deploy = async (release: Release, order: readonly number[]): Promise<void> => {
    for (const peer of order) {
      await stop(peer);
      start(peer, release);
      await goOn(5);
    }
  };

  for (const peer of [0, 1, 2]) start(peer, "first");
  await goOn(5);
  await deploy("edited", [0, 1, 2]);
  for (const program of running.values()) expect(program.rest().at(-1)).toMatch(/with edited$/);
  await deploy("migrated", [1, 2, 0]);
  await deploy("extended", [2]);

  await deploy("broken", [0, 1]);
  await using cluster = await connect({ endpoints: peers, tls: keysFromSecret(secret), deadlineMs: patiently.timeout });
  const leaderships = async (): Promise<number> =>
    Math.max(...(await cluster.status()).roles.map(({ report }) => Number(report?.status["leaderships"] ?? 0)));
  const before = await leaderships();
  await goOn(30);
  // The lead does not pass to and fro with the calls. But each of the two broken nodes may still try its migration and hand
  // back, and on a busy machine there may be an election.
  expect((await leaderships()) - before).toBeLessThanOrEqual(2 * 2 + 1);
  await Promise.any([0, 1].map(async (peer) => running.get(peer)?.noticed(/migrate failed: a typo/)));
  await deploy("extended", [0]);
  await Promise.all([0, 1, 2].map(stop));

  const linesOf = (isBroken: boolean): readonly string[] =>
    all.flatMap(({ release, program }) => ((release === "broken") === isBroken ? program.rest() : []));
  const numbers = linesOf(false).map((line) => Number(/^sold (\d+)/.exec(line)?.[1]));
  expect(linesOf(false).filter((line) => !line.startsWith("sold"))).toEqual([]);
  expect(numbers.toSorted((one, other) => one - other)).toEqual(numbers.map((_, index) => index + 1));
  expect(
    linesOf(true).filter((line) => !/^failed: .*version 3 of the machine shop cannot run: .*migrate/.test(line)),
  ).toEqual([]);
});
