/** The commands that look into a cluster, on the shop of examples/08-service. */
import { connect } from "@synod/client";
import { keysFromSecret } from "@synod/node";
import { freePorts } from "@synod/transports/network";
import { once } from "node:events";
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { secret } from "./peers.ts";
import { newFolder, Script, type Ended } from "./program.ts";
import { runHere } from "./run-here.ts";

const root = join(import.meta.dirname, "../../..");
const shopCode = readFileSync(join(root, "examples/08-service/service.ts"), "utf8");
const soon = { timeout: 90_000, interval: 50 };

/** One instance of the shop, and its provider. */
class Shop {
  /** The provider refuses these calls for good, such as "ship/ada". */
  readonly refused = new Set<string>();
  readonly #folder = newFolder();
  readonly #address: string;
  readonly #providerPort: number;
  #port: string | undefined;

  constructor([port, providerPort = 0]: readonly number[]) {
    this.#address = `127.0.0.1:${port}`;
    this.#providerPort = providerPort;
    mkdirSync(join(this.#folder, "node_modules"));
    symlinkSync(root, join(this.#folder, "node_modules/synod"));
    const settings = { PEERS: this.#address, LISTEN: this.#address, ENDPOINTS: this.#address, SECRET: secret };
    for (const [name, value] of Object.entries({
      ...settings,
      OBSERVE: "127.0.0.1:0",
      DATA: join(this.#folder, "data"),
    }))
      vi.stubEnv(`SYNOD_${name}`, value);
    onTestFinished(() => void vi.unstubAllEnvs());
  }

  static async open(): Promise<Shop> {
    const shop = new Shop(await freePorts(2));
    const provider = createServer(({ url = "/" }, response) => {
      response.writeHead(shop.refused.has(url.slice(1)) ? 402 : 200).end();
    }).listen(shop.#providerPort, "127.0.0.1");
    onTestFinished(() => provider.close().closeAllConnections());
    await once(provider, "listening");
    await shop.#start();
    return shop;
  }

  /** Stands for a deploy that renames the step `charge`, or takes that back, without the seconds of a restart. */
  nameCharge(name: string): void {
    writeFileSync(join(this.#folder, "charge"), name);
  }

  async #start(): Promise<void> {
    const file = join(this.#folder, "service.mts");
    const code = shopCode.replace(
      'run.step("charge"',
      'run.step(readFileSync(`${import.meta.dirname}/charge`, "utf8")',
    );
    writeFileSync(file, `import { readFileSync } from "node:fs";\n${code}`);
    this.nameCharge("charge");
    const instance = new Script(file, "0", `http://127.0.0.1:${this.#providerPort}`);
    this.#port = await instance.printed(/^listening .* port: (\d+) /m);
  }

  async post(path: string): Promise<void> {
    const request = { method: "POST", headers: { connection: "close" } };
    await vi.waitFor(
      async () => expect((await fetch(`http://127.0.0.1:${this.#port}/${path}`, request)).status).toBe(200),
      soon,
    );
  }

  connect(): ReturnType<typeof connect> {
    return connect({ endpoints: [this.#address], tls: keysFromSecret(secret) });
  }
}

const synod = (line: string, ...more: readonly string[]): Promise<Ended> => runHere([...line.split(" "), ...more]);
const ok = { code: 0, stdout: "OK\n", stderr: "" };

/** Repeats a command until it prints this. */
function printing(line: string, pattern: RegExp): Promise<string> {
  return vi.waitFor(async () => {
    const { stdout, stderr } = await synod(line);
    expect(stdout + stderr).toMatch(pattern);
    return stdout;
  }, soon);
}

async function valueOf(line: string, ...more: readonly string[]): Promise<unknown> {
  return JSON.parse((await synod(`${line} --json`, ...more)).stdout).value;
}

/** Runs the command that the output ends with. */
const follow = (output: string): Promise<Ended> => synod(/: synod (.*?)\)?\n$/.exec(output)?.[1] ?? "");

test("with only the commands, one can find why an order of the shop is stuck, and get it going", async () => {
  const shop = await Shop.open();
  shop.refused.add("ship/ada");
  for (const path of ["order/ada/1", "order/bob/2", "order/cy/3", "confirm/ada"]) await shop.post(path);
  await printing("runs workflows", /^checkout +0 +2 +0 +0 +1 +0 +0 +0 +-$/m);

  expect((await synod("runs list checkout --state failed")).stdout).toMatch(/^ada +failed .* the card was declined$/m);
  const failed = await printing(
    "runs show checkout ada",
    /step ship +1 .* failed: FinalError: the card was declined$/m,
  );
  expect(failed).toMatch(/call seats.hold .*\n.* step charge .* completed.*\n.* signal confirmed .*\n.* sleep /);
  await printing("doctor", /runs have failed: 1 of the workflow "checkout"/);
  shop.refused.clear();
  expect(await follow(failed)).toEqual(ok);

  expect(await follow(await printing("runs show checkout bob", /signal confirmed +waits until /))).toEqual(ok);
  await printing("runs workflows", /^checkout +0 +1 +0 +2 +0 +0 +0 +0 +-$/m);

  shop.nameCharge("pay");
  await shop.post("confirm/cy");
  await printing("runs list checkout --state paused", /^cy +paused /m);
  const paused = await printing("runs show checkout cy", /^error .*charge[^]*Remove the cause of its error/m);
  shop.nameCharge("charge");
  // Its timer may have tried it already.
  await follow(paused);
  await printing("runs workflows", /^checkout +0 +0 +0 +3 +0 +0 +0 +0 +-$/m);
  expect(await valueOf("runs list checkout --limit 2")).toMatchObject({
    runs: [{ id: "cy" }, { id: "bob" }],
    hasMore: true,
  });
  expect(await valueOf("runs show checkout cy")).toMatchObject({ result: "shipped" });
});

test("without an id, one finds the orders whose step keeps failing, and gets all of them going", async () => {
  await using cluster = await (await Shop.open()).connect();
  let isDown = true;
  const charge = (at: number) =>
    isDown && at % 10 === 0 ? Promise.reject(new Error("the provider says 500")) : "paid";
  const slow = { backoffMs: 3_600_000 };
  const orders = cluster.workflow("orders", (run, at: number) => run.step("charge", () => charge(at), slow));
  const tagsOf = (at: number) => ({ tenant: at < 100 ? "acme" : "other" });
  await Promise.all(Array.from({ length: 500 }, (_, at) => orders.start(at, { id: `o${at}`, tags: tagsOf(at) })));
  await printing("runs workflows", /^orders +0 +50 +0 +450 +0 +0 +50 +0 +-$/m);
  await printing("doctor", /wait for their next attempt: 50 of the workflow "orders"/);
  await printing("runs list orders --state retrying", /^o490 +waiting .* charge: next attempt at .* says 500$/m);
  await printing("runs show orders o0", /^tags +tenant=acme$[^]*try it now with: synod runs retry orders o0/m);
  isDown = false;

  const refusal = { code: 1, stderr: expect.stringContaining("matches 50 runs, and nothing was changed") };
  expect(await synod("runs retry orders --state retrying")).toMatchObject(refusal);
  for (const line of ["runs remove orders", "runs remove orders o1 --state completed"])
    expect(await synod(line)).toMatchObject({ code: 1, stderr: expect.stringContaining("either an id, or a filter") });
  expect(await valueOf("runs cancel orders --tag tenant=acme --force --yes")).toEqual({
    matched: 100,
    done: 10,
    skipped: 90,
  });
  expect(await valueOf("runs retry orders --state retrying --yes")).toEqual({ matched: 40, done: 40, skipped: 0 });
  await printing("runs workflows", /^orders +0 +0 +0 +490 +0 +10 +0 +0 +-$/m);
  await printing("runs show orders o490", /step charge +2 .* completed: "paid"; the last failure/);

  const mails = cluster.queue<number>("mails", slow);
  await using _worker = mails.work(({ attempt }) => attempt > 1 || Promise.reject(new Error("busy")), { onError() {} });
  await Promise.all([1, 2, 3].map((data) => mails.add(data)));
  await printing("jobs queues", /^mails +0 +3 +0 +0 +3 +0 +-$/m);
  await printing("jobs list mails --state retrying", /delayed +1 +next attempt at .* busy$/m);
  expect(await valueOf("jobs retry mails --state retrying --yes")).toMatchObject({ done: 3 });
  await printing("jobs queues", /no queue has jobs/);
});

test("the commands show machines, jobs, schedules and locks, keep text harmless, and explain a wrong word", async () => {
  const shop = await Shop.open();
  const evil = "\x1b[2J\x9b\n";
  await shop.post("order/ada/1");
  await using cluster = await shop.connect();
  const mails = cluster.queue("mails");
  const store = cluster.client();
  await mails.add(new Map([[evil, 1n]]), { id: "first", attempts: 1 });
  const worker = mails.work(() => Promise.reject(new Error(evil)), { onError: () => undefined });
  await printing("jobs queues", /^mails +0 +0 +0 +1 +0 +0 +-$/m);
  await worker.close();
  await cluster.schedule(`nightly${evil}`, { cron: "0 3 * * *" }, () => undefined);
  await store.lock("cleaner", { holder: evil });
  await store.semaphore("uploads", { size: 3, holder: "ada" });
  store.lock("cleaner", { holder: "bob" }).catch(() => undefined);
  await printing("locks", /^cleaner +lock .* bob\nuploads +semaphore of 3 +ada +-$/m);
  await printing("schedules", /^nightly.*0 3 \* \* \*.* at \d/m);
  await cluster.schedule("yearly", { cron: "0 0 29 2 *" }, cluster.workflow("billing"));
  expect((await follow(await printing("schedules --limit 1", /^nightly.*\n\(more/m))).stdout).toMatch(
    /\nyearly .* billing +at .*\n$/,
  );
  expect(JSON.parse((await synod("schedules --limit 1 --json")).stdout)).toMatchObject({ value: [{}], next: "yearly" });
  await printing("runs show checkout ada", /It waits for a signal/);

  expect((await synod("machines list")).stdout).toMatch(/^seats +1 .* hold, release, taken\n[^]*^executor: node 1\n$/m);
  expect(await valueOf("machines call seats hold", JSON.stringify(evil))).toBe(true);
  const firstPage = await printing("machines state seats --limit 1", /^\(set of size 2\)\n {2}0 +"1"\n\(more/);
  expect((await follow(firstPage)).stdout).toBe('(set of size 2)\n  1  "\\u001b[2J\\u009b\\n"\n');
  await valueOf("machines call shop place", JSON.stringify({ id: "bob", customer: evil, seat: "1" }));
  await printing("runs show checkout bob", /^state +completed$/m);
  await printing("machines list", /^shop orders +2 +id +byCustomer \(customer, at\)$/m);
  const firstRow = await printing("machines rows shop orders --limit 1", /^{"id":"ada".*"status":"open"}\n\(more/);
  expect((await follow(firstRow)).stdout).toMatch(/^{"id":"bob".*"status":"sold out"}\n$/);
  expect(await valueOf("machines rows shop orders", '"bob"')).toMatchObject({ rows: [{ customer: evil }] });
  expect(await valueOf("jobs show mails first")).toMatchObject({
    state: "dead",
    data: { $map: [[evil, { $bigint: "1" }]] },
  });
  const reads = ["locks", "schedules", "jobs list mails", "jobs show mails first", "machines call seats taken"];
  for (const line of [...reads, "machines state seats 1", "machines rows shop orders"].flatMap((each) => [
    each,
    `${each} --json`,
  ])) {
    const { stdout } = await synod(line);
    expect(stdout, line).toMatch(/\\(x|u00)1b/);
    expect(stdout.replaceAll("\n", ""), line).not.toMatch(/\p{Cc}/u);
  }

  const refusals: readonly (readonly [line: string, code: number, message: string])[] = [
    ["machines state seat 0", 2, "there is no machine seat; did you mean seats?"],
    ["machines state seats 7 x", 2, "has no key 7"],
    ["machines rows shp orders", 2, "there is no machine shp; did you mean shop?"],
    ["machines rows shop order", 2, "has no table order; did you mean orders?"],
    ["machines rows shop orders --after nonsense", 1, "after: expected the next of a page"],
    ["machines call seats hodl", 2, "has no command or query hodl; did you mean hold?"],
    ["machines call seats hold A1", 1, "INPUT: expected JSON"],
    ["machines call synod/queues alarm {}", 1, "synod/queues is built in"],
    ["jobs list mail", 2, "did you mean mails?"],
    ["jobs retry mails frist", 2, "has no job frist; did you mean first?"],
    ["jobs remove mail first", 2, "did you mean mails?"],
    ["jobs remove synod/workflows/checkout x", 1, "are reserved"],
    ["schedules remove yerly", 2, "there is no schedule yerly; did you mean yearly?"],
    ["runs list chekout", 2, "did you mean checkout?"],
    ["runs cancel checkout adaa", 2, "has no run adaa; did you mean ada?"],
    ["runs signal checkout ada confirmd", 2, "did you mean confirmed?"],
    ["runs retry checkout ada", 1, "the run ada is waiting; only a run that is failed, paused or in a backoff"],
    ["runs remove checkout ada", 1, "the run ada is waiting; only a run that has ended"],
    ["runs remove checkout adaa", 2, "did you mean ada?"],
  ];
  for (const [line, code, message] of refusals)
    expect(await synod(line), line).toEqual({ code, stdout: "", stderr: expect.stringContaining(message) });
  expect(await synod("runs show checkout nobody --json")).toMatchObject({
    code: 2,
    stdout: expect.stringMatching(/^{"ok":false/),
  });

  for (const line of [
    "jobs retry mails first",
    "jobs remove mails first",
    "schedules remove yearly",
    "runs signal checkout ada later 1 --early",
    "runs cancel checkout ada",
  ])
    expect(await synod(line), line).toEqual(ok);
  await printing(
    "runs show checkout ada",
    /^state +cancelled$[^]* step refund .* completed.*\n.* call seats.release /m,
  );
  expect(await valueOf("machines call seats taken")).toEqual([evil]);
  await printing("jobs queues", /no queue has jobs/);
  expect(await valueOf("schedules")).toHaveLength(1);

  // No instance works on this run, so its clean-up never begins.
  const orphans = cluster.workflow("orphans", (run) => run.waitFor("go"));
  await orphans.start(undefined, { id: "bob" });
  await printing("runs show orphans bob", /It waits for a signal/);
  await orphans.close();
  expect(await synod("runs signal orphans bob later --early")).toEqual(ok);
  await printing("runs show orphans bob", /^signals not taken +later true$/m);
  expect(await synod("runs cancel orphans bob")).toEqual(ok);
  await printing("runs cancel orphans bob", /already being cancelled; --force/);
  for (const line of ["runs cancel orphans bob --force", "runs remove orphans bob"])
    expect(await synod(line), line).toEqual(ok);
  expect(await synod("runs show orphans bob")).toMatchObject({ code: 2 });
});
