/**
 * The playground as a person has it: served by `synod play`, in a real Chromium, by clicks and keys.
 */
import { film, readLink, scenarios } from "@synod/stage";
import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { build } from "vite";
import { expect, test } from "vitest";
import { program, root } from "./served.ts";
import { visit } from "./visit.ts";

const now = visit("one for each test");
const { open, press, told } = now;
const hash = async (): Promise<string> => {
  await press("Share");
  return now.page.locator(".hash").innerText();
};

test("a play can be stepped and dragged, and read as a list", async () => {
  const { page } = now;
  await open("basic/no-failure/at-1");
  expect(await told()).toContain("Proposer 1 asks acceptors 1, 2 and 3 to promise ballot 1.");
  await page.keyboard.press("ArrowRight");
  expect(await told()).toContain("Acceptors 1, 2 and 3 promise ballot 1");
  await press("Step back");
  expect(await told()).toContain("to promise ballot 1.");
  await page.getByRole("slider", { name: "Time" }).fill("5.5");
  expect(await told()).toContain("Learners 1 and 2 answer client 1: V.");
  await press("Events");
  await press(/Client 1 asks proposer 1 for V/);
  expect(await told()).toContain("Client 1 asks");
});

test("a message is held back and the leader crashes: another one is elected, and undo brings the old run back", async () => {
  const { page } = now;
  await open("multi/steady-state/at-7");
  await press("Accept from proposer 1 to acceptor 2");
  await press("Hold back");
  await press(/^proposer 1, leads/);
  await press("Crash");
  await page.getByRole("button", { name: "proposer 1, down" }).waitFor();
  await page.keyboard.press("End");
  await page.getByRole("button", { name: /^proposer [23], leads/ }).waitFor();
  await press("Why");
  await page.getByText("they are linearizable").waitFor();
  await press("Undo the last move");
  await page.getByRole("button", { name: /^proposer 1, leads/ }).waitFor();
  await press("Undo the last move");
  await now.isLinked(/^#multi.steady-state.at-7$/);
});

test("two protocols meet the same fault: one blocks, the other commits", async () => {
  const { page } = now;
  await open("two-phase/no-failure/at-2/and/commit/no-failure");
  await press(/^(coordinator 1|Co1)/);
  await press("Crash");
  await page.keyboard.press("End");
  const [blocked, committed] = await page.getByRole("status", { name: "Verdict" }).allInnerTexts();
  expect(blocked).toContain("the transaction is blocked");
  expect(committed).toContain("committed at all participants");
  expect(new URL(page.url()).hash).toMatch(/crash-node-1.*\/and\/commit.*crash-node-1/);
});

test("each protocol goes the same way here and in Node", async () => {
  const first = new Map(scenarios.toReversed().map(({ protocol, name }) => [protocol, `${protocol}/${name}`]));
  for (const link of first.values()) {
    await open(link);
    expect([link, await hash()]).toEqual([link, film(readLink(link).play).hash]);
  }
});

test("a broken run is taken along: by its address, into a terminal, and as a test that fails with the lie alone", async () => {
  const { page } = now;
  await open("basic/no-failure/at-2");
  await press(/^acceptor 2/);
  await press("Make it lie");
  await page.keyboard.press("End");
  expect(await now.verdict()).toContain("acceptor 2 lied");
  const broken = await hash();
  const download = page.waitForEvent("download");
  await press("As a test");
  const text = readFileSync(await (await download).path(), "utf8");

  await page.reload();
  expect(await hash()).toBe(broken);
  const replayed = spawnSync(process.execPath, [program, "replay", page.url()], { encoding: "utf8" });
  expect([replayed.status, replayed.stdout]).toEqual([1, expect.stringContaining(`hash ${broken}`)]);
  expect(runTest(text)).toBe(1);
  expect(runTest(text.replace(/\/\d+-lie-acceptor-2/, ""))).toBe(0);
});

/** Runs a program in a project that has installed this repository as the package `synod`. */
function runTest(text: string): number | null {
  const project = mkdtempSync(join(tmpdir(), "synod-taken-along-"));
  mkdirSync(join(project, "node_modules"));
  symlinkSync(root, join(project, "node_modules", "synod"));
  const file = join(project, "taken-along.test.mjs");
  writeFileSync(file, text);
  try {
    return spawnSync(process.execPath, [file]).status;
  } finally {
    rmSync(project, { recursive: true });
  }
}

test("on a phone, an exhibit opens at its title, ends in its harm, offers no moves, and has a link for each step", async () => {
  const { page } = now;
  await page.setViewportSize({ width: 360, height: 760 });
  await open("museum");
  await page.getByRole("link", { name: /^Both phases use small quorums/ }).click();
  expect(await now.isInSight(page.getByRole("heading", { name: /^Both phases/ }))).toBe(true);
  await page.keyboard.press("End");
  expect(await now.verdict()).toBe("Two values are chosen in slot 2, V and then W.");
  expect(await told()).toContain("A quorum is 2 promises or 3 votes.");
  expect(await page.locator(".way.pointed").count()).toBe(3);
  const votes = page.locator(".acceptor em");
  expect(await votes.evaluateAll((all) => all.map((each) => each.scrollWidth > each.clientWidth))).not.toContain(true);
  await press(/^acceptor 3, promised 5, slot 2: W in ballot 5/);
  expect(await page.getByRole("dialog").getByRole("button").allInnerTexts()).toEqual(["Close"]);
  await open("exhibit/lowest-value/at-32");
  await page.getByText("The bug: Proposer 3 takes V").waitFor();
  await press("Correct code");
  await page.getByRole("button", { name: "Correct code", pressed: true }).waitFor();
  await open("seed/1/exhibit-gap-skipped");
  expect(await now.isInSight(page.getByText("npx synod museum gap-skipped"))).toBe(true);
});

test("Why names the value that each learner knows", async () => {
  await open("basic/old-value/5-lie-acceptor-2/more-120/at-14");
  await press("Why");
  expect(await now.page.locator(".why li:has(strong)").allInnerTexts()).toEqual(["V L1", "W L2"]);
});

test.each([
  ["chapter/blocked", /^#basic.no-failure$/],
  [
    "two-phase/no-failure/3-crash-node-1/and/commit/no-failure/3-crash-node-1/more-120",
    /^#basic.no-failure.and.commit.no-failure$/,
  ],
])("the next scenario after %s inherits neither moves nor a chapter's comparison", async (link, next) => {
  await open(link);
  await now.page.getByRole("combobox", { name: "Scenario" }).selectOption("basic/no-failure");
  await now.isLinked(next);
});

test.each(["basic/no-failure/at-4", "byzantine/no-failure/at-2"])("each message of %s can be clicked", async (link) => {
  await open(link);
  const messages = now.page.getByRole("button", { name: / from .* to / });
  await messages.first().waitFor();
  const covered = await messages.evaluateAll((buttons) =>
    buttons.filter((button) => {
      const { x, y, width, height } = button.getBoundingClientRect();
      return !button.contains(button.ownerDocument.elementFromPoint(x + width / 2, y + height / 2));
    }),
  );
  expect(covered.length).toBe(0);
});

test("a cluster whose code cannot be loaded says so", async () => {
  await now.page.route("**/live-*.js", (route) => route.fulfill({ contentType: "text/javascript", body: "throw 1" }));
  await open("cluster");
  await now.page.getByRole("alert").getByText("The cluster cannot be loaded").waitFor();
  expect(await now.page.getByText("The playground is loading").count()).toBe(0);
});

test("a link that is broken says so, and its text stays text", async () => {
  const { page } = now;
  await open("basic/no-failure/<img src=x onerror=alert(1)>");
  await page.getByRole("alert").getByText("<img src=x").waitFor();
  // Another address is followed from here as from anywhere.
  await open("two-phase/no-failure");
  await page.getByText("coordinator 1").first().waitFor();
});

test("a cluster in the tab loses nothing when its leader is killed and the page is loaded again", async () => {
  const { page } = now;
  const say = async (line: string, reply: string): Promise<void> => {
    await page.getByRole("textbox", { name: "Command" }).fill(line);
    await page.keyboard.press("Enter");
    await page.getByRole("log").getByText(`synod> ${line}`).locator("..").getByText(reply).waitFor();
  };
  await page.goto(now.address);
  await page.getByRole("link", { name: "Run it for real" }).click();
  const leader = page.getByRole("region", { name: /leads/ });
  await leader.waitFor({ timeout: 30_000 });
  await say("put city Vienna", "OK");
  await leader.getByRole("button", { name: /^Kill proposer/ }).click();
  await page.getByRole("button", { name: /^Restart proposer/ }).waitFor();
  await leader.waitFor({ timeout: 30_000 });
  await say("put river Danube", "OK");
  await page.reload();
  await leader.waitFor({ timeout: 30_000 });
  await say("get river", "Danube");
  await say("get city", "Vienna");
});

test("the files of the browser keep what a log and a store of snapshots must keep", async () => {
  const { page } = now;
  const entry = join(import.meta.dirname, "../src/cluster/disk-suite.ts");
  const built = await build({
    configFile: join(import.meta.dirname, "../vite.config.ts"),
    logLevel: "error",
    build: { write: false, lib: { entry, formats: ["es"], fileName: "suite" } },
  });
  const [bundle] = Array.isArray(built) ? built : [];
  await page.route("**/suite.js", (route) =>
    route.fulfill({ contentType: "text/javascript", body: bundle?.output[0].code ?? "" }),
  );
  await page.goto(now.address);
  const { count, faults } = await page.evaluate<{ readonly count: number; readonly faults: readonly string[] }>(
    `new Promise((resolve, reject) => {
      const worker = new Worker("suite.js", { type: "module" });
      worker.onmessage = ({ data }) => resolve(data);
      worker.onerror = ({ message }) => reject(new Error(message));
    })`,
  );
  expect(faults).toEqual([]);
  expect(count).toBeGreaterThan(20);
});

test("the page is small, and fits a small screen", async () => {
  const { page } = now;
  const assets = join(import.meta.dirname, "../dist/page/assets");
  // What is loaded when an exhibit is opened comes later.
  const first = readdirSync(assets).filter((name) => name.startsWith("index"));
  const sizes = first.map((name) => gzipSync(readFileSync(join(assets, name))).length);
  expect(sizes.reduce((sum, size) => sum + size, 0)).toBeLessThan(250_000);
  await page.setViewportSize({ width: 360, height: 760 });
  for (const link of ["basic/no-failure/at-3", "fast-byzantine/no-failure/at-2", "multi/flexible-quorum/at-3"]) {
    await open(link);
    await page.getByRole("button", { name: "Step on" }).waitFor();
    expect(await page.evaluate("document.documentElement.scrollWidth")).toBe(360);
  }
});

test("a held message can be delivered later", async () => {
  await open("multi/steady-state/at-7");
  for (const fate of ["Hold back", "Deliver now"]) {
    await press(/^Accept from proposer 1 to acceptor 2/);
    await press(fate);
  }
  await now.isLinked(/-hold-\d+.*-deliver-\d+/);
});

test("after a bad link, the address follows the first move", async () => {
  await open("basic/no-failure/3-cra");
  await press(/^acceptor 2/);
  await press("Crash");
  await now.isLinked(/-crash-acceptor-2/);
});

test("a late move also applies to the shorter of two plays", async () => {
  await open("two-phase/no-failure/and/multi/leader-change");
  await now.page.keyboard.press("End");
  await press(/^(participant 1|Pa1)/);
  await press("Crash");
  await now.page.getByRole("button", { name: /^(participant 1|Pa1), down/ }).waitFor();
});

test("the keys step through the play after a click on the slider", async () => {
  await open("basic/no-failure/at-1");
  await now.page.getByRole("slider", { name: "Time" }).focus();
  await now.page.keyboard.press("ArrowRight");
  expect(await told()).toContain("Acceptors 1, 2 and 3 promise ballot 1");
});
