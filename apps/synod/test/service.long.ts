/** The shop of examples/08-service as three processes, which are killed and replaced while customers order. */
import { connect } from "@synod/client";
import { defineMachine } from "@synod/machines";
import { keysFromSecret } from "@synod/node";
import { freePorts } from "@synod/transports/network";
import { once } from "node:events";
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { secret } from "./peers.ts";
import { newFolder, Script, type Program } from "./program.ts";

const root = join(import.meta.dirname, "../../..");
const soon = { timeout: 90_000, interval: 50 };
const nodes = [1, 2, 3];

/** A client needs only the names of the functions. */
const seats = defineMachine(import.meta, {
  name: "seats",
  version: 1,
  initial: () => ({}),
  commands: {},
  queries: { taken: (): string[] => [] },
});

function edited(code: string, text: string, replacement: string): string {
  expect(code).toContain(text);
  return code.replace(text, replacement);
}

/** The example, but a command kills its process after its change if it finds a file that is named after it and the seat. */
const firstCode = [
  ["taken.add(seat);", 'taken.add(seat); dieAt("hold", seat);'],
  ["=> taken.delete(seat)", '=> { taken.delete(seat); dieAt("release", seat); }'],
  [
    "export const seats",
    `import { existsSync, rmSync } from "node:fs";
    function dieAt(command: string, seat: string) {
      const file = import.meta.dirname + "/" + command + "-" + seat;
      if (!existsSync(file)) return;
      rmSync(file);
      process.kill(process.pid, "SIGKILL");
    }
    export const seats`,
  ],
].reduce(
  (code, [text = "", replacement = ""]) => edited(code, text, replacement),
  readFileSync(join(root, "examples/08-service/service.ts"), "utf8"),
);

/** Adds a step at a place that the waiting runs have passed. */
const secondCode = edited(
  firstCode,
  "if (!(await run.waitFor(",
  'if (await run.changed("invoice")) await run.step("invoice", post(`invoice/${run.id}`));\nif (!(await run.waitFor(',
);

interface ProviderCall {
  readonly node: number;
  readonly key: unknown;
  readonly atMs: number;
}

/** Records the calls of the steps. It declines the orders whose id says so. */
class Provider {
  /** By action and order, such as "charge/ada". */
  readonly #calls = new Map<string, ProviderCall[]>();
  /** The first of these calls takes effect, and gets no answer. */
  readonly unanswered = new Set<string>();

  async listen(port: number): Promise<void> {
    const server = createServer(({ url = "/", headers }, response) => {
      const [, node, action, id = ""] = url.split("/");
      const path = `${action}/${id}`;
      const call = { node: Number(node), key: headers["idempotency-key"], atMs: performance.now() };
      this.#calls.set(path, [...this.calls(path), call]);
      if (!this.unanswered.delete(path)) response.writeHead(id.startsWith("declined") ? 402 : 200).end();
    }).listen(port, "127.0.0.1");
    onTestFinished(() => server.close().closeAllConnections());
    await once(server, "listening");
  }

  calls(path: string): readonly ProviderCall[] {
    return this.#calls.get(path) ?? [];
  }

  /** The number of times that it has done this, as it ignores a repeated key. */
  effects(path: string): number {
    return new Set(this.calls(path).map(({ key }) => key)).size;
  }
}

class Shop {
  readonly folder = newFolder();
  readonly provider = new Provider();
  /** Every process that has run the service. */
  readonly instances: Program[] = [];
  readonly running = new Map<number, Program>();
  readonly #urls = new Map<number, string>();
  #ports: readonly number[] = [];
  #requests = 0;

  async init(): Promise<void> {
    // Peers get their numbers in the order of their names.
    this.#ports = (await freePorts(7)).toSorted();
    await this.provider.listen(this.#ports[6] ?? 0);
    onTestFinished(() => void vi.unstubAllEnvs());
    mkdirSync(join(this.folder, "node_modules"));
    symlinkSync(root, join(this.folder, "node_modules/synod"));
    writeFileSync(join(this.folder, "first.mts"), firstCode);
    writeFileSync(join(this.folder, "second.mts"), secondCode);
  }

  get peers(): readonly string[] {
    return nodes.map((node) => this.#address(node - 1));
  }

  async start(node: number, code: "first" | "second" = "first"): Promise<void> {
    vi.stubEnv("SYNOD_PEERS", this.peers.join());
    vi.stubEnv("SYNOD_SECRET", secret);
    vi.stubEnv("SYNOD_LISTEN", this.#address(node - 1));
    vi.stubEnv("SYNOD_OBSERVE", this.#address(node + 2));
    vi.stubEnv("SYNOD_DATA", join(this.folder, `data${node}`));
    const instance = new Script(join(this.folder, `${code}.mts`), "0", `http://${this.#address(6)}/${node}`);
    this.instances.push(instance);
    this.running.set(node, instance);
    this.#urls.set(node, `http://127.0.0.1:${await instance.printed(/^listening .* port: (\d+) /m)}`);
    await vi.waitFor(async () => {
      const response = await fetch(`http://${this.#address(node + 2)}/readyz`);
      expect(`${response.status} ${await response.text()}`).toMatch(/^200/);
    }, soon);
  }

  async stop(node: number, signal: "SIGTERM" | "SIGKILL"): Promise<void> {
    this.#urls.delete(node);
    expect(await this.running.get(node)?.signal(signal)).toMatchObject({ code: signal === "SIGTERM" ? 0 : signal });
  }

  /** As a load balancer does, it repeats the request at the next instance until one answers. */
  post(path: string): Promise<string> {
    return vi.waitFor(async () => {
      const urls = [...this.#urls.values()];
      const url = urls[this.#requests++ % urls.length];
      if (url === undefined) throw new Error("no instance is running");
      const response = await fetch(`${url}/${path}`, { method: "POST", headers: { connection: "close" } });
      const answer = await response.text();
      expect(`${response.status} ${answer}`).toMatch(/^200/);
      return answer;
    }, soon);
  }

  #address(index: number): string {
    return `127.0.0.1:${this.#ports[index]}`;
  }
}

type End = "shipped" | "refunded" | "declined" | "cancelled";

test("each order is charged once, and shipped or refunded", { timeout: 600_000 }, async ({ annotate }) => {
  const shop = new Shop();
  const { provider } = shop;
  await shop.init();
  await Promise.all(nodes.map((node) => shop.start(node)));
  const cluster = await connect({ endpoints: shop.peers, tls: keysFromSecret(secret), deadlineMs: soon.timeout });
  onTestFinished(() => cluster.close());
  const checkout = cluster.workflow("checkout");

  /** How each order must end. Its id is also its seat, and its end is also its customer. */
  const orders = new Map<string, End>();
  const order = async (end: End, name: string): Promise<string> => {
    const id = `${end}-${name}`;
    orders.set(id, end);
    await shop.post(`order/${id}/${id}/${end}`);
    return id;
  };
  const decide = async (id: string): Promise<void> => {
    // This takes the way of a timeout, without its 15 minutes.
    if (orders.get(id) === "refunded") await vi.waitFor(() => checkout.signal(id, "confirmed", false), soon);
    else await shop.post(`${orders.get(id) === "cancelled" ? "cancel" : "confirm"}/${id}`);
  };
  const buy = async (end: End, name: string) => decide(await order(end, name));
  const reaches = (id: string, kind: string) =>
    vi.waitUntil(async () => {
      const run = await checkout.get(id);
      return [...(run?.steps ?? []), ...(run?.waitsFor ?? [])].some((step) => step.kind === kind);
    }, soon);

  // Up to 10 orders a second, whatever happens to the instances.
  let isOpen = true;
  const load = vi.waitUntil(
    async () => {
      const end = (["shipped", "refunded", "cancelled", "declined"] as const)[orders.size % 4] ?? "shipped";
      await buy(end, String(orders.size));
      return !isOpen;
    },
    { timeout: 600_000, interval: 100 },
  );

  /** The leader dies inside this command. Resolves with its number. */
  const dieIn = async (command: "hold" | "release"): Promise<number> => {
    writeFileSync(join(shop.folder, `${command}-refunded-${command}`), "");
    const died = Promise.race([...shop.running].map(([node, { ended }]) => ended.then(() => node)));
    await buy("refunded", command);
    return died;
  };
  const firstLeader = await dieIn("hold");
  await shop.stop(firstLeader, "SIGKILL");
  await shop.start(firstLeader);

  // An instance dies when its step has had its effect, and before the result is stored.
  const takeovers: string[] = [];
  for (const step of ["charge", "refund", "ship"]) {
    const end = step === "refund" ? "cancelled" : "shipped";
    const path = `${step}/${end}-${step}`;
    provider.unanswered.add(path);
    const id = await order(end, step);
    if (end === "cancelled") await reaches(id, "signal");
    await decide(id);
    const { node } = await vi.waitUntil(() => provider.calls(path)[0], soon);
    const { leader } = await cluster.status();
    const killedAtMs = performance.now();
    await shop.stop(node, "SIGKILL");
    const [again] = await Promise.all([vi.waitUntil(() => provider.calls(path)[1], soon), shop.start(node)]);
    const takeoverMs = Math.round(again.atMs - killedAtMs);
    takeovers.push(`${step} ${takeoverMs} ms (${node === leader ? "leader" : "follower"})`);
    // The goal is 5 s. This leaves room for a busy machine, and is less than the timeout of the step.
    expect(takeoverMs).toBeLessThan(25_000);
  }

  // All die, while one run waits for its signal, and another one sleeps.
  const waiting = await order("shipped", "waiting");
  const sleeping = await order("shipped", "sleeping");
  await Promise.all([reaches(waiting, "signal"), decide(sleeping)]);
  await reaches(sleeping, "sleep");
  await dieIn("release");
  await Promise.all(nodes.map((node) => shop.stop(node, "SIGKILL")));
  await Promise.all(nodes.map((node) => shop.start(node)));

  for (const node of nodes) {
    await shop.stop(node, "SIGTERM");
    await shop.start(node, "second");
  }
  await Promise.all([decide(waiting), buy("shipped", "late")]);
  isOpen = false;
  await load;

  const cancelled = [...orders.values()].filter((end) => end === "cancelled").length;
  const ended = { running: 0, waiting: 0, paused: 0, completed: orders.size - cancelled, failed: 0, cancelled };
  await expect.poll(() => checkout.counts(), soon).toEqual(ended);
  for (const [id, end] of orders) {
    const [charge, ship, refund] = ["charge", "ship", "refund"].map((step) => provider.effects(`${step}/${id}`));
    const run = await checkout.get(id);
    const expected = { id, end, charge: 1, ship: Number(end === "shipped"), refund: Number(end === "refunded") };
    // A cancel may come before the charge.
    if (end === "cancelled") Object.assign(expected, charge === 0 ? { charge, refund } : { refund: 1 });
    expect({ id, end: run?.result ?? run?.state, charge, ship, refund }).toEqual(expected);
  }
  const sold = [...orders].filter(([, end]) => end === "shipped").map(([id]) => id);
  expect((await cluster.clientOf(seats).taken()).toSorted()).toEqual(sold.toSorted());
  const history: { id: string; at: number; status: string }[] = [];
  for (let path: string | undefined = "history/shipped"; path !== undefined;) {
    const { rows, next } = JSON.parse(await shop.post(path));
    history.push(...rows);
    path = next && `history/shipped/${next}`;
  }
  expect(history.map(({ id, status }) => [id, status]).toSorted()).toEqual(
    sold.map((id) => [id, "shipped"]).toSorted(),
  );
  expect(history).toEqual(history.toSorted((one, other) => other.at - one.at));
  // The run that has waited through the kills and the deploy kept its stored charge, and its old way.
  expect(provider.calls(`charge/${waiting}`)).toHaveLength(1);
  expect([waiting, "shipped-late"].map((id) => provider.effects(`invoice/${id}`))).toEqual([0, 1]);

  await Promise.all(nodes.map((node) => shop.stop(node, "SIGTERM")));
  const log = (await Promise.all(shop.instances.map((instance) => instance.ended))).map(({ stderr }) => stderr);
  expect(log.join("")).not.toContain("another state");
  await annotate(`${orders.size} orders; a step went on after kill -9: ${takeovers.join(", ")}`);
});
