/** Takes the picture of the README: an order of the example shop whose parcel service fails. */
import { join } from "node:path";
import { openShop, root } from "./shop.ts";

let charges = 0;
const shop = await openShop((path) => (path.startsWith("/charge") && ++charges > 2 ? 200 : 503));
try {
  const page = await shop.browser.newPage({ viewport: { width: 1000, height: 682 } });
  await page.goto(shop.link);
  await shop.post("/order/order-1042/12");
  await page.goto(shop.link.replace(/#.*/, "#run?workflow=checkout&id=order-1042"));
  await page.getByText(/Waits for this signal/).waitFor();
  await page.waitForTimeout(2000);
  await shop.post("/confirm/order-1042");
  await page.getByText("Attempt 4 is due").waitFor();
  await page.screenshot({ path: join(root, "docs/console.png") });
} finally {
  await shop.close();
}
