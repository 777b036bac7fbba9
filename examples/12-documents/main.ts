// Starts three instances of service.ts, and kills one during an upload and one during an answer. The provider is a
// mock, whose own record judges the limits. Run it with `npx node examples/12-documents/main.ts`.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { createServer, get } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { json, text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { freePorts } from "synod/transports/network";

setTimeout(() => assert.fail("the example has not ended within two minutes"), 120_000).unref();
const [providerPort, ...ports] = await freePorts(10);
const dir = await mkdtemp(join(tmpdir(), "synod-documents-"));
const address = (index: number) => `127.0.0.1:${ports[index]}`;
const shared = { ...process.env, SYNOD_PEERS: [3, 4, 5].map(address).join(), SYNOD_SECRET: randomUUID() };

async function start(index: number) {
  const own = { SYNOD_LISTEN: address(3 + index), SYNOD_OBSERVE: address(6 + index), SYNOD_DATA: `${dir}/${index}` };
  const service = join(import.meta.dirname, "service.ts");
  const words = [service, String(ports[index]), `http://127.0.0.1:${providerPort}/${index}`];
  const child = spawn(process.execPath, words, { env: { ...shared, ...own } });
  process.once("exit", () => child.kill("SIGKILL"));
  const log = text(child.stderr);
  const ended = once(child, "exit").then(async ([code]) => assert(!code, await log));
  await once(createInterface(child.stdout), "line");
  return { stop: (signal: NodeJS.Signals) => (child.kill(signal), ended) };
}

/** The service answers 503 if the cluster is too slow, as during an election. */
async function call(index: number, path: string): Promise<unknown> {
  const response = await fetch(`http://${address(index)}/${path}`, { method: "POST" });
  return response.status === 503 ? call(index, path) : response.json();
}
async function until(isMet: () => unknown): Promise<void> {
  while (!(await isMet())) await sleep(50);
}

// The provider reads pages and answers questions. It holds back its responses, so that each kill hits work under way.
const arrivals: { tenant: string; at: number; open: number }[] = [];
const open = new Set<{ tenant: string }>();
const tokens = Array.from({ length: 30 }, (_, index) => `word${index} `);
let asker: number | undefined;
let isHolding = true;
let isEndless = true;
const provider = createServer((request, response) => {
  const [, index, action, tenant = ""] = (request.url ?? "").split("/");
  async function readPage(): Promise<void> {
    const page = { tenant };
    open.add(page);
    response.once("close", () => open.delete(page));
    arrivals.push({ tenant, at: performance.now(), open: [...open].filter((other) => other.tenant === tenant).length });
    const image = await json(request);
    await Promise.all([sleep(50), until(() => !isHolding)]);
    open.delete(page);
    response.end(`text of ${String(image)}`);
  }
  async function answer(): Promise<void> {
    asker = Number(index);
    if (isEndless) return void response.write("a beginning without an end");
    for (const token of tokens) await sleep(10, response.write(token));
    response.end();
  }
  (action === "ocr" ? readPage() : answer()).catch((error) => response.destroy(error));
}).listen(providerPort, "127.0.0.1");

const instances = await Promise.all([0, 1, 2].map(start));
const images = (count: number) => Array.from({ length: count }, (_, index) => `image${index}`);
const pageCounts = { large: 30, small: 1, gold: 6 };
const upload = (tenant: keyof typeof pageCounts) =>
  call(0, `upload/${tenant}/scan?page=${images(pageCounts[tenant]).join("&page=")}`);

await upload("large");
await until(() => open.size >= 3);
await Promise.all([upload("small"), upload("gold")]);
await until(() => new Set([...open].map(({ tenant }) => tenant)).size === 3); // while no page of "large" has ended
console.log("27 pages of one tenant were waiting, and the first pages of two others did not wait for them");

let leader = -1;
const metricsOf = async (index: number) => (await fetch(`http://${address(6 + index)}/metrics`)).text();
await until(async () => /^synod_is_leader\S* 1$/m.test(await metricsOf((leader = (leader + 1) % 3))));
await instances[leader]?.stop("SIGKILL");
isHolding = false;
instances[leader] = await start(leader);
console.log("the leader was killed during the uploads, and started again");

// Reads as the page does, until the text of the last answer is as expected.
const answers = new Map<string, string>();
let lastId = "-1";
async function readUntil(index: number, expected: string): Promise<void> {
  const request = get(`http://${address(index)}/events/gold/ada`, { headers: { "last-event-id": lastId } });
  const [response] = await once(request, "response");
  const lines = createInterface(response);
  for await (const line of lines) {
    if (line.startsWith("id: ")) assert.equal(Number(line.slice(4)), Number(lastId) + 1);
    if (!line.startsWith("data: ")) continue;
    const { key, isRepeat, value } = JSON.parse(line.slice(6));
    lastId = String(Number(lastId) + 1);
    answers.set(key, (isRepeat ? "" : (answers.get(key) ?? "")) + (value.token ?? ""));
    if (answers.get(key) === expected) break;
  }
  lines.close();
  request.destroy();
}
await call(0, "say/gold/ada?id=1&text=Hello");
await until(() => asker !== undefined);
const victim = asker ?? 0;
const survivor = (victim + 1) % 3;
await readUntil(victim, "a beginning without an end");
isEndless = false;
await instances[victim]?.stop("SIGKILL");
await readUntil(survivor, tokens.join(""));
assert.deepEqual([...answers.values()], [tokens.join("")]);
console.log("an instance was killed during an answer; its reader resumed on another, and has exactly the answer");

isEndless = true;
await call(survivor, "say/gold/ada?id=2&text=More");
await readUntil(survivor, "a beginning without an end");
await call(survivor, "stop/gold/ada");
await call(survivor, "say/gold/ada?id=3&text=Again");
await readUntil(survivor, "a beginning without an end");
await call(survivor, "stop/gold/ada");
assert.equal(answers.size, 3);
console.log("an endless answer was stopped, and the chat went on");

for (const [tenant, count] of Object.entries(pageCounts)) {
  const [found, ...others] = (await call(survivor, `documents/${tenant}`)) as { id: string; endedAt?: number }[];
  assert.deepEqual([found?.id, found?.endedAt, others], [`${tenant}/scan`, undefined, []]);
  await call(survivor, `approve/${tenant}/scan`);
  const status = () => call(survivor, `document/${tenant}/scan`) as Promise<{ endedAt?: number; result: unknown }>;
  await until(async () => (await status()).endedAt);
  const texts = images(count).map((image) => `text of ${image}`);
  assert.deepEqual((await status()).result, texts);
}
console.log("each upload was found by its tag, and ended with all its pages after the approval");

// The rate counts when attempts begin, and the mock sees when they arrive. The time between these varies, so 13 arrivals
// may be closer than the 2000 ms of the rate by this allowance.
const allowanceMs = 200;
const spans = arrivals.slice(12).map(({ at }, index) => at - (arrivals[index]?.at ?? at));
const shortestMs = Math.round(Math.min(...spans));
assert(shortestMs >= 2000 - allowanceMs, `13 pages arrived within ${shortestMs} ms`);
assert.equal(Math.max(...arrivals.map((arrival) => arrival.open)), 3);
console.log(`no tenant had more than 3 pages open, and 13 pages took at least ${shortestMs} ms to arrive`);

await Promise.all(instances.map(({ stop }) => stop("SIGTERM")));
provider.close();
await rm(dir, { recursive: true });
