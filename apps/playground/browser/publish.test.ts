/**
 * The page on a web server of somebody else, and its chapters in frames of other pages.
 */
import { chapters } from "@synod/stage";
import { spawnSync, type SpawnSyncReturns } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { extname, join } from "node:path";
import { gzipSync } from "node:zlib";
import { afterAll, beforeAll, expect, test } from "vitest";
import { program } from "./served.ts";
import { visit } from "./visit.ts";

const now = visit("one for each test");

const folder = mkdtempSync(join(tmpdir(), "synod-export-"));
const exportAgain = (): SpawnSyncReturns<string> =>
  spawnSync(process.execPath, [program, "play", "--export", folder, "--address", "https://example.org/paxos"], {
    encoding: "utf8",
  });

const types: Readonly<Record<string, string>> = { ".html": "text/html", ".js": "text/javascript", ".css": "text/css" };
/** A page with a frame for each chapter, and the exported folder below a path, without special headers. */
const frames = chapters.map(({ name }) => `<iframe src="/paxos/#chapter/${name}" width="800" height="600"></iframe>`);
const pageWithFrames = `<link rel="icon" href="data:," />${frames.join("")}`;
let host: Server;
let address: string;

beforeAll(async () => {
  const exported = exportAgain();
  expect([exported.status, exported.stderr]).toEqual([0, ""]);
  host = createServer(({ url = "/" }, response) => {
    const file = join(folder, url === "/paxos/" ? "index.html" : url.replace("/paxos/", ""));
    const isThere = url === "/" || existsSync(file);
    const type = url === "/" ? "text/html" : types[extname(file)];
    response.writeHead(isThere ? 200 : 404, { "content-type": type ?? "text/plain" });
    response.end(url === "/" ? pageWithFrames : isThere ? readFileSync(file) : undefined);
  }).listen(0, "127.0.0.1");
  await once(host, "listening");
  address = `http://127.0.0.1:${(host.address() as AddressInfo).port}/`;
});

afterAll(() => {
  host?.close();
  rmSync(folder, { recursive: true });
});

test("the exported folder is small, and another export replaces it, but no files of other programs", () => {
  const files = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  const sizes = files.map(({ parentPath, name }) => gzipSync(readFileSync(join(parentPath, name))).length);
  expect(sizes.reduce((sum, size) => sum + size, 0)).toBeLessThan(1_000_000);
  expect(exportAgain().status).toBe(0);
  const mine = join(folder, "mine.txt");
  writeFileSync(mine, "");
  const refused = exportAgain();
  rmSync(mine);
  expect([refused.status, refused.stderr]).toEqual([1, expect.stringContaining("it has other files in it")]);
});

test("each chapter has a page that opens it, and whose head describes it", async () => {
  for (const { name, question } of chapters) {
    await now.page.goto(`${address}paxos/${name}.html`);
    await now.page.getByRole("heading", { name: question }).waitFor();
    const property = (wanted: string) => now.page.locator(`meta[property="${wanted}"]`).getAttribute("content");
    expect(await property("og:title")).toBe(question);
    expect(await property("og:image")).toBe(`https://example.org/paxos/assets/${name}.jpg`);
    expect(existsSync(join(folder, "assets", `${name}.jpg`))).toBe(true);
  }
});

test("each chapter can be shown in a frame of another page, and stepped through there", async () => {
  await now.page.goto(address);
  for (const [index, { question }] of chapters.entries()) {
    const frame = now.page.frameLocator("iframe").nth(index);
    await frame.getByRole("heading", { name: question }).waitFor();
    const told = frame.getByRole("region", { name: "What happens" }).first();
    const before = await told.innerText();
    await frame.getByRole("button", { name: "Step on" }).click();
    expect(await told.innerText()).not.toBe(before);
  }
});

test("the cluster runs from any web server, too", async () => {
  await now.page.goto(`${address}paxos/#multi/steady-state`);
  await now.page.getByRole("link", { name: "Run it for real" }).click();
  await now.page.getByRole("region", { name: /leads/ }).waitFor({ timeout: 30_000 });
});
