import { expect, test, vi } from "vitest";
import { openShop } from "./shop.ts";
import { errors, visitWith } from "./visit.ts";

/** A multiple of 1000. */
const orders = Number(process.env["ORDERS"] ?? 2000);
const failing = orders / 10;
const timeout = 180_000 + 10 * orders;

test("without an id, one finds the orders that an outage has hit, and gets all going", { timeout }, async () => {
  let isRepaired = false;
  const charged: string[] = [];
  const shop = await openShop((path) => {
    if (path.includes("/north/") && !isRepaired) return 500;
    charged.push(path);
    return 200;
  }, "apps/console/browser/busy-shop.ts");
  await using _closing = { [Symbol.asyncDispose]: () => shop.close() };
  const inspector = shop.cluster.inspect();
  const until = (summary: object) =>
    vi.waitFor(async () => expect(await inspector.workflows()).toMatchObject([summary]), { timeout, interval: 250 });
  const times: Record<string, number> = {};
  let lastMs = performance.now();
  const lap = (name: string): void => {
    times[name] = Math.round(performance.now() - lastMs);
    lastMs = performance.now();
  };

  await using visited = await visitWith(shop.browser, shop.link);
  const { page, follow, press, see } = visited;
  for (let placed = 0; placed < orders; placed += 1000) await inspector.call("orders", "place", 1000);
  await until({ retrying: failing, counts: { completed: orders - failing } });
  lap("place and run");

  await follow("Workflows");
  await follow(`${failing} retrying`);
  await see("the bank north has answered 500");
  await see("Attempt 2 of charge is due in");
  lap("find");
  await follow("bank=north");
  await page.getByRole("link", { name: "Remove the filter bank=north" }).waitFor();
  lap("filter");

  isRepaired = true;
  await press("Retry…");
  await see("the retrying runs of checkout with bank=north");
  lap("count");
  await press(`Retry ${failing.toLocaleString("en")} runs`);
  await see(/^completed$/);
  expect(await page.locator(".facts").innerText()).toMatch(new RegExp(`Retried\\s+${failing.toLocaleString("en")}$`));
  lap("retry");
  await until({ retrying: 0, counts: { completed: orders } });
  lap("complete");
  await follow("checkout");
  await see("There are no retrying runs with these tags here.");
  expect(new Set(charged).size).toBe(orders);
  expect(errors).toEqual([]);
  if (process.env["ORDERS"] !== undefined) console.log("milliseconds:", times);
});
