import { FinalError } from "@synod/client";
import type { Locator } from "playwright-core";
import { afterAll, afterEach, expect, test, vi } from "vitest";
import { openShop } from "./shop.ts";
import { errors, visitWith } from "./visit.ts";

/** The provider refuses each of these paths once. */
const refusals = new Map([
  ["/charge/ada", 503],
  ["/ship/ada", 402],
]);
const shop = await openShop((path) => {
  const status = refusals.get(path) ?? 200;
  refusals.delete(path);
  return status;
});
await shop.post("/order/ada/12");
const { cluster } = shop;
const store = cluster.client();

/** Each test has a page of its own, because they mostly wait, and do that at the same time. */
const visit = (link = shop.link, width?: number) => visitWith(shop.browser, link, width);

const until = (check: () => Promise<unknown>) => vi.waitUntil(check, { timeout: 60_000 });
const hasFocus = (element: Locator) => element.evaluate((each) => each.matches(":focus"));

async function tabTo(element: Locator): Promise<void> {
  await element.waitFor();
  for (let presses = 0; !(await hasFocus(element)); presses++) {
    expect(presses).toBeLessThan(40);
    await element.page().keyboard.press("Tab");
  }
}

afterEach(() => expect(errors.splice(0)).toEqual([]));
afterAll(() => shop.close());

test.concurrent("with only the console, one can find why an order of the shop is stuck, and get it going", async () => {
  await using visited = await visit();
  const { page, follow, press, see } = visited;
  await follow("Workflows");
  await follow("checkout");
  await follow("ada");
  await see("Waits for this signal");
  expect(await page.getByRole("list", { name: "Steps" }).innerText()).toMatch(
    /seats\.hold.*charge.*Done after 2 attempts.*the provider has answered 503.*confirmed.*times out in 1\d min/s,
  );
  await press("Send a signal…");
  await page.getByLabel("Value").fill("yes");
  await press("Send the signal");
  await see("expected JSON");
  await page.getByLabel("Value").fill("true");
  await press("Send the signal");
  await page
    .getByRole("listitem")
    .filter({ hasText: /ship.*Failed.*declined/ })
    .waitFor();
  await press("Retry…");
  await press("Retry the run");
  await see('"shipped"');
  expect(await shop.post("/status/ada")).toBe("shipped");

  await follow("Machines");
  await follow("seats");
  await see('"12"');
  await page.getByLabel("Member").fill(" 12\t");
  await press("Find");
  await see("string of 2 characters");
});

test.concurrent("a run is cancelled by keyboard, and only after the confirmation", async () => {
  await using visited = await visit();
  const { page, see } = visited;
  await shop.post("/order/bob/13");
  for (const name of ["Workflows", "checkout", "bob"]) {
    await tabTo(page.getByRole("link", { name, exact: true }));
    await page.keyboard.press("Enter");
    await page.getByRole("heading", { name, exact: true }).waitFor();
  }
  const cancel = page.getByRole("button", { name: "Cancel…" });
  await tabTo(cancel);
  // A second Enter by mistake goes back.
  for (const key of ["Escape", "Enter"]) {
    await page.keyboard.press("Enter");
    await page.getByRole("dialog").waitFor();
    await page.keyboard.press(key);
    await page.locator("dialog").waitFor({ state: "detached" });
    expect(await hasFocus(cancel)).toBe(true);
  }
  expect(await shop.post("/status/bob")).not.toBe("cancelled");
  await page.keyboard.press("Enter");
  await tabTo(page.getByRole("button", { name: "Cancel the run" }));
  await page.keyboard.press("Enter");
  await see("The cancel was sent.");
  await until(async () => (await shop.post("/status/bob")) === "cancelled");
});

test.concurrent("a run that no instance works on is cancelled by force, and removed", async () => {
  await using visited = await visit();
  const { page, open, press, see } = visited;
  // The actions come also if the first request fails.
  await page.route("**/api/session", (route) => route.abort(), { times: 1 });
  await page.reload();
  const orphans = cluster.workflow("orphans");
  await orphans.start(undefined, { id: "cy" });
  await open("run?workflow=orphans&id=cy");
  await press("Cancel by force…");
  await press("Cancel without clean-up");
  await see("The run was cancelled.");
  await press("Remove…");
  await press("Remove the run");
  await see("The workflow has no run with this id");
  expect(await orphans.get("cy")).toBeUndefined();
  await page.getByText("The run was removed.").waitFor({ state: "detached" });
});

test.concurrent("keys come in pages with addresses, and updates move neither the focus nor the page", async () => {
  await using visited = await visit();
  const { page, open, follow, press, see } = visited;
  await Promise.all(Array.from({ length: 60 }, (_, index) => store.put(`city/${100 + index}`, "old")));
  const long = `${"long ".repeat(100)}end`;
  await store.put("city/140", long);
  await store.put("city/140", "old");
  await open("keys");
  await page.getByLabel("Prefix").fill("city/");
  await press("Find");
  await page.waitForURL(/prefix/);
  const link = page.getByRole("link", { name: "city/140" });
  await link.focus();
  const place = await link.boundingBox();
  await Promise.all([store.put("city/0", "above"), store.put("city/140", "new")]);
  await Promise.all([see("above"), see(/^new$/)]);
  expect(await hasFocus(link)).toBe(true);
  expect((await link.boundingBox())?.y).toBeCloseTo(place?.y ?? NaN, -0.5);

  await link.click();
  await see("History");
  expect(await page.locator("tbody code").allInnerTexts()).toEqual([
    "new",
    "old",
    expect.stringContaining("long ..."),
    "old",
  ]);
  await page.locator("tbody a").nth(2).click();
  await see(long);
  await page.goBack();
  await page.goBack();
  await until(() => hasFocus(link));
  expect((await link.boundingBox())?.y).toBeCloseTo(place?.y ?? NaN, -0.5);
  await follow("Next page");
  await page.reload();
  await see("city/159");
  expect(await page.locator("tbody tr").count()).toBe(11);
});

test.concurrent("hostile text stays text, and fits a phone", async () => {
  await using visited = await visit(shop.link, 360);
  const { page, press, see } = visited;
  const text = `<img src=x onerror=alert(1)>"'&#?%/${"w".repeat(50)}`;
  const fail = (): never => {
    throw new FinalError(text);
  };
  const queue = cluster.queue(text);
  await store.put(text, text);
  await queue.add(text, { id: text });
  const worker = queue.work(fail, { onError: () => {} });
  await using workflow = cluster.workflow(text, (run, _: string) => run.step(text, fail), { onError: () => {} });
  await expect((await workflow.start(text, { id: text })).result()).rejects.toThrow(text);
  await using _schedule = await cluster.schedule(text, { cron: "0 3 * * *" }, () => {});
  await using _lock = await store.lock(text);
  await until(async () => (await queue.counts()).dead === 1);
  await worker.close();

  const check = async (): Promise<void> => {
    await page.locator(".live").getByText("<img src=x").first().waitFor();
    expect(await page.locator("img").count()).toBe(0);
    expect(await page.evaluate("document.documentElement.scrollWidth")).toBeLessThanOrEqual(360);
  };
  const paths = { Keys: [text], Schedules: [], Locks: [], Workflows: [text, text], Queues: [text, text] };
  for (const [section, links] of Object.entries(paths)) {
    for (const name of [section, ...links]) {
      await page
        .locator(name === section ? "header" : "table")
        .getByRole("link", { name, exact: true })
        .click();
      await check();
    }
  }
  await press("Retry…");
  await check();
  await press("Retry the job");
  await see("The job was put back in its queue.");
  expect(await queue.counts()).toMatchObject({ waiting: 1, dead: 0 });
});

test.concurrent("shows nothing without its token, and offers no actions with read-only credentials", async () => {
  const readerLink = await shop.startReader();
  await using visited = await visit(readerLink.replace(/#.*/, "#workflows"));
  const { page, open, see } = visited;
  await shop.post("/order/eve/14");
  await see("This page needs its link");
  await page.goto(readerLink);
  await see("read-only");
  await open("run?workflow=checkout&id=eve");
  await see("Waits for this signal");
  expect(await page.getByRole("button").count()).toBe(0);

  const { origin, hash } = new URL(readerLink);
  const headers = { authorization: hash.replace("#token=", "Bearer ") };
  const startedAt = String((await cluster.workflow("checkout").get("eve"))?.startedAt);
  const body = JSON.stringify({ workflow: "checkout", id: "eve", startedAt });
  expect((await fetch(`${origin}/api/cancel-run`, { method: "POST", headers, body })).status).toBe(403);
});

test.concurrent("a run shows its results, signals and family, and schedules and locks are exact", async () => {
  await using visited = await visit();
  const { page, open, follow, see } = visited;
  await using part = cluster.workflow("part", () => "small");
  await using whole = cluster.workflow("whole", async (run) => {
    await run.step("read", () => `${"page ".repeat(100)}end`);
    await (await run.start(part, undefined, { id: "kid" })).result();
    await run.waitFor(["yes", "no"]);
  });
  await whole.start(undefined, { id: "mum", tags: { tenant: "acme" } });
  await whole.signal("mum", "early", 77);
  await open("run?workflow=whole&id=mum");
  await see("Waits for this signal");
  expect(await page.locator("main").innerText()).toMatch(/GMT\+9.*tenant=acme.*"small".*not taken.*early\s+77/s);
  await follow("kid");
  await follow("mum");
  await follow("Show all");
  await see("page end");

  await using _schedule = await cluster.schedule("long day", { everyMs: 25 * 3_600_000 }, () => {});
  await follow("Schedules");
  await see("every 1 d 1 h");
  const lock = await store.lock("desk", { holder: "ada" });
  const waiting = cluster.client().lock("desk", { holder: "bob" });
  await follow("Locks");
  await page.getByRole("row", { name: /desk.*ada.*bob/ }).waitFor();
  await lock.release();
  await (await waiting).release();
});

// Its runs would push those of the tests above off their first page.
test("the rows of a table come in pages, stay text, and fit a phone", async () => {
  await using visited = await visit(shop.link, 360);
  const { page, follow, press, see } = visited;
  const customer = `<img src=x onerror=alert(1)>${"w".repeat(200)}`;
  await shop.post("/order/taken/20");
  const ids = Array.from({ length: 50 }, (_, index) => `z${100 + index}`);
  await Promise.all(ids.map((id) => cluster.inspect().call("shop", "place", { id, customer, seat: "20" })));
  await follow("Machines");
  await see("byCustomer (customer, at)");
  await follow("orders");
  await see(/^5\d rows, with the key id/);
  await follow("Next page");
  await see("z149");
  expect(await page.locator("img").count()).toBe(0);
  expect(await page.evaluate("document.documentElement.scrollWidth")).toBeLessThanOrEqual(360);
  await follow('"z149"');
  await see(customer);
  await page.getByLabel("Key, as JSON").fill('"taken"');
  await press("Find");
  await see('"customer": "guest"');
});

test("shows nodes and findings, and says when the cluster does not answer, until it does again", async () => {
  await using visited = await visit();
  const { page, open, see } = visited;
  await page.getByRole("heading", { name: "Node 1 leader" }).waitFor();
  await see("the cluster has no continuous backup");
  expect(page.url()).toMatch(/\/#nodes$/);
  await open("workflows");
  await see("checkout");
  shop.instance.kill("SIGSTOP");
  const alert = page.getByRole("alert");
  expect(await alert.innerText()).toMatch(/The cluster does not answer.*may no longer be true/s);
  shop.instance.kill("SIGCONT");
  await alert.waitFor({ state: "detached" });
});
