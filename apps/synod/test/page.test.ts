import { chapters } from "@synod/stage";
import { appendFileSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, sep } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { pagesOf } from "../src/play/chapter-pages.ts";
import { readPage } from "../src/play/page.ts";
import { runHere } from "./run-here.ts";

test("the page of a chapter describes it, with a picture if the address is known", () => {
  const index = '<title>Synod playground</title>\n<meta name="description" content="General" />';
  const [{ name, question } = expect.fail("there are no chapters")] = chapters;
  const withAddress = pagesOf(index, new URL("https://example.org/paxos/")).get(`${name}.html`);
  expect(withAddress).toContain(`<title>${question} – Synod playground</title>`);
  expect(withAddress).toContain(`<meta property="og:image" content="https://example.org/paxos/assets/${name}.jpg" />`);
  expect(withAddress).not.toContain("General");
  expect(pagesOf(index).get(`${name}.html`)).not.toContain("og:image");
});

test("a page from an interrupted build is refused", () => {
  const folder = mkdtempSync(join(tmpdir(), "synod-page-")) + sep;
  onTestFinished(() => rmSync(folder, { recursive: true }));
  expect(() => readPage(folder)).toThrow("has no index.html");
  mkdirSync(join(folder, "assets"));
  writeFileSync(join(folder, "index.html"), "");
  writeFileSync(join(folder, "assets", "page.js"), "");
  expect([...readPage(folder).keys()]).toEqual(expect.arrayContaining(["/assets/page.js", "/index.html"]));
});

test.each(["https://example.org/paxos?x=1", "https://example.org/#paxos", "ftp://example.org/", "example.org"])(
  "an address that cannot be that of a folder is refused: %s",
  async (address) => {
    const folder = join(tmpdir(), "synod-never-written");
    const { code, stderr } = await runHere(["play", "--export", folder, "--address", address]);
    expect({ code, stderr }).toEqual({ code: 1, stderr: expect.stringContaining("not the address of a folder") });
  },
);

test.each(["assets/my-tracking.js", "assets/lock-of-mine.jpg", "assets/notes/x.md", "lecture.html", "index.html"])(
  "an export replaces an earlier one, but never %s of a user",
  async (name) => {
    const folder = mkdtempSync(join(tmpdir(), "synod-export-"));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const exported = () => runHere(["play", "--export", folder]);
    expect(await exported()).toMatchObject({ code: 0 });
    appendFileSync(join(folder, "index.html"), '<script src="assets/earlier-a1B2c3D4.js"></script>');
    writeFileSync(join(folder, "assets", "earlier-a1B2c3D4.js"), 'import("./lazy-a1B2c3D4.js")');
    writeFileSync(join(folder, "assets", "lazy-a1B2c3D4.js"), "");
    expect(await exported()).toMatchObject({ code: 0 });
    expect(readdirSync(join(folder, "assets")).filter((each) => each.includes("a1B2c3D4"))).toEqual([]);
    const own = "<title>My lecture on the Synod playground</title>";
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), own);
    expect(await exported()).toMatchObject({ code: 1, stderr: expect.stringContaining("it has other files in it") });
    expect(readFileSync(join(folder, name), "utf8")).toBe(own);
  },
);

test("the link of a seed with an unknown bug is refused before the page is served", async () => {
  const { code, stderr } = await runHere(["play", "--no-browser", "seed/184/exhibit-lowest"]);
  expect({ code, stderr }).toEqual({ code: 1, stderr: expect.stringContaining("lowest") });
});

test("the link of a protocol's seed is refused with the command that prints its run", async () => {
  const { code, stderr } = await runHere(["play", "--no-browser", "seed/17/protocol-multi"]);
  expect({ code, stderr }).toEqual({ code: 1, stderr: expect.stringContaining("synod replay seed/17/protocol-multi") });
});

test("a user's picture stays, even if an export has one with its name", async () => {
  const folder = mkdtempSync(join(tmpdir(), "synod-export-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  mkdirSync(join(folder, "assets"));
  writeFileSync(join(folder, "assets", "lock.jpg"), "mine");
  expect(await runHere(["play", "--export", folder])).toMatchObject({ code: 1 });
  expect(readFileSync(join(folder, "assets", "lock.jpg"), "utf8")).toBe("mine");
});
