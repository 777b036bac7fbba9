/** The service of examples/08-service as three processes, which are killed while clients order. */
import { connect } from "@synod/client";
import { defineMachine } from "@synod/machines";
import { keysFromSecret } from "@synod/node";
import { freePorts } from "@synod/transports/network";
import { copyFileSync, mkdirSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { secret } from "./peers.ts";
import { newFolder, Script, type Program } from "./program.ts";

const root = join(import.meta.dirname, "../../..");
const soon = { timeout: 90_000, interval: 50 };
const patient = { deadlineMs: soon.timeout };
/** As in the example. A worker that dies has at most this many jobs. */
const concurrency = 4;

/** A client needs only the names of the functions. */
const shop = defineMachine(import.meta, {
  name: "shop",
  version: 1,
  initial: () => ({}),
  commands: {},
  queries: { items: (): string[] => [] },
});

class Deployment {
  /** Every process that has run the service. */
  readonly instances: Program[] = [];
  /** The instances that get orders, with the orders that each has not answered yet. */
  readonly serving = new Map<number, Set<Promise<void>>>();
  /** The number of each acknowledged order. */
  readonly numbers = new Map<string, number>();
  readonly failures: string[] = [];
  readonly folder = newFolder();
  readonly #running = new Map<number, Program>();
  readonly #urls = new Map<number, string>();
  #ports: readonly number[] = [];
  #items = 0;

  async init(): Promise<void> {
    // Peers get their numbers in the order of their names.
    this.#ports = (await freePorts(6)).toSorted();
    onTestFinished(() => void vi.unstubAllEnvs());
    mkdirSync(join(this.folder, "node_modules"));
    symlinkSync(root, join(this.folder, "node_modules/synod"));
    copyFileSync(join(root, "examples/08-service/service.ts"), join(this.folder, "service.mts"));
  }

  get peers(): readonly string[] {
    return [1, 2, 3].map((node) => this.#address(node, "node"));
  }

  /** The next process gets the settings of this node. */
  configure(node: number): void {
    vi.stubEnv("SYNOD_PEERS", this.peers.join());
    vi.stubEnv("SYNOD_SECRET", secret);
    vi.stubEnv("SYNOD_LISTEN", this.#address(node, "node"));
    vi.stubEnv("SYNOD_OBSERVE", this.#address(node, "health"));
    vi.stubEnv("SYNOD_DATA", join(this.folder, `data${node}`));
  }

  launch(node: number): Program {
    this.configure(node);
    const instance = new Script(join(this.folder, "service.mts"), "0");
    this.instances.push(instance);
    this.#running.set(node, instance);
    return instance;
  }

  async start(node: number): Promise<void> {
    const port = await this.launch(node).printed(/^listening .* port: (\d+) /m);
    this.#urls.set(node, `http://127.0.0.1:${port}`);
    await this.becomes(node, /^200/);
    this.serving.set(node, new Set());
  }

  /** As behind a load balancer, an instance gets SIGTERM when it has answered its orders. */
  async stop(node: number, signal: "SIGTERM" | "SIGKILL"): Promise<void> {
    const open = this.serving.get(node) ?? new Set<Promise<void>>();
    this.serving.delete(node);
    if (signal === "SIGTERM") await Promise.all(open);
    expect(await this.#running.get(node)?.signal(signal)).toMatchObject({ code: signal === "SIGTERM" ? 0 : signal });
  }

  /** Waits for this answer of /readyz. */
  async becomes(node: number, readiness: RegExp): Promise<void> {
    await vi.waitFor(async () => {
      const response = await fetch(`http://${this.#address(node, "health")}/readyz`);
      expect(`${response.status} ${await response.text()}`).toMatch(readiness);
    }, soon);
  }

  /** Keeps two orders on their way to each instance, until the work is done and 30 more orders are acknowledged. */
  async underLoad(work: () => Promise<unknown>): Promise<void> {
    let goal = Infinity;
    const done = work().then(() => (goal = this.numbers.size + 30));
    const load = vi.waitUntil(
      () => {
        for (const [node, open] of this.serving) {
          if (open.size === 2) continue;
          const order: Promise<void> = this.#order(node).finally(() => open.delete(order));
          open.add(order);
        }
        return this.numbers.size >= goal;
      },
      { timeout: 3 * soon.timeout, interval: 10 },
    );
    await Promise.all([done, load]);
    await Promise.all([...this.serving.values()].flatMap((open) => [...open]));
  }

  async #order(node: number): Promise<void> {
    const item = `item${++this.#items}`;
    try {
      const response = await fetch(`${this.#urls.get(node)}/${item}`, { method: "POST" });
      if (response.ok) this.numbers.set(item, Number(await response.text()));
      else this.failures.push(await response.text());
    } catch (failure) {
      // An order at a killed instance has no answer.
      if (this.serving.has(node)) this.failures.push(`instance ${node}: ${String(Object(failure).cause)}`);
    }
  }

  #address(node: number, use: "node" | "health"): string {
    return `127.0.0.1:${this.#ports[use === "node" ? node - 1 : node + 2]}`;
  }
}

const linesOf = (instance: Program, verb: string): string[] => instance.rest().filter((line) => line.startsWith(verb));

test("the service survives kill -9 under load", { timeout: 600_000 }, async ({ annotate }) => {
  const service = new Deployment();
  await service.init();
  await Promise.all([1, 2, 3].map((node) => service.start(node)));
  const cluster = await connect({ endpoints: service.peers, tls: keysFromSecret(secret), ...patient });
  onTestFinished(() => cluster.close());
  const orders = cluster.clientOf(shop);

  // First the leader, and then all at once.
  for (const nodes of [[(await cluster.status()).leader || 1], [1, 2, 3]]) {
    await service.underLoad(async () => {
      const goal = service.numbers.size + 30;
      await vi.waitUntil(() => service.numbers.size >= goal, soon);
      await Promise.all(nodes.map((node) => service.stop(node, "SIGKILL")));
      await Promise.all(nodes.map((node) => service.start(node)));
    });
  }

  expect(service.failures).toEqual([]);

  const items = await orders.items(undefined, patient);
  expect(new Set(items).size).toBe(items.length);
  expect([...service.numbers].filter(([item, number]) => items[number - 1] !== item)).toEqual([]);
  await expect
    .poll(() => cluster.queue("parcels").counts(patient), soon)
    .toEqual({ waiting: 0, delayed: 0, active: 0, dead: 0 });
  await expect.poll(() => cluster.client().get("report", patient), soon).toBe(`${items.length} orders`);
  await Promise.all([1, 2, 3].map((node) => service.stop(node, "SIGTERM")));

  const ends = await Promise.all(service.instances.map(({ ended }) => ended));
  const shipped = service.instances.flatMap((each) => linesOf(each, "shipped"));
  expect([...service.numbers.values()].filter((number) => !shipped.includes(`shipped ${number}`))).toEqual([]);
  // Each worker that died, and each job that was lost, explains a limited number of repeated jobs.
  const deaths = ends.filter(({ code }) => code === "SIGKILL").length;
  const log = ends.map(({ stderr }) => stderr).join("");
  const losses = log.match(/JobLost/g)?.length ?? 0;
  const repeated = shipped.length - new Set(shipped).size;
  expect(repeated).toBeLessThanOrEqual(concurrency * (deaths + losses));
  const sure = service.instances.flatMap((each, index) => {
    const lines = linesOf(each, "shipped");
    if (ends[index]?.stderr.includes("JobLost")) return [];
    return ends[index]?.code === "SIGKILL" ? lines.slice(0, -concurrency) : lines;
  });
  expect(new Set(sure).size).toBe(sure.length);
  const reports = service.instances.flatMap((each) => linesOf(each, "reported"));
  expect(new Set(reports).size).toBe(reports.length);
  expect(log).not.toContain("another state");
  await annotate(
    `${items.length} orders, ${reports.length} reports; ${repeated} jobs ran again after ${deaths} kills and ${losses} losses`,
  );
});
