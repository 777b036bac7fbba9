/**
 * `npm run playground-pictures`: makes the pictures of docs/playground.md and the previews of the chapters again, from the
 * page as it is built.
 */
import { chapters } from "@synod/stage";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { openPlayground, root } from "./served.ts";

const { address, browser, close } = await openPlayground();
const page = await browser.newPage({ reducedMotion: "reduce", viewport: { width: 1366, height: 768 } });
const save = (name: string): Promise<unknown> => page.screenshot({ path: join(root, "docs", `${name}.png`) });

await page.goto(`${address}#chapter/old-value/at-10`);
await page.getByRole("button", { name: "Only V" }).click();
await save("playground");

await page.goto(`${address}#chapter/blocked`);
await page.keyboard.press("End");
await save("playground-compare");

await page.goto(`${address}#cluster`);
await page.getByRole("region", { name: /leads/ }).waitFor();
for (const [line, reply] of [
  ["put city Vienna", "OK"],
  ["get city", "Vienna"],
  ["status", "leader: node"],
] as const) {
  await page.getByRole("textbox", { name: "Command" }).fill(line);
  await page.keyboard.press("Enter");
  await page.getByRole("log").getByText(`synod> ${line}`).locator("..").getByText(reply).last().waitFor();
}
await page.getByRole("button", { name: "Put it under load" }).click();
// The chart shows the last minute, so it needs some time to have a visible line.
await page.waitForTimeout(15_000);
await save("playground-cluster");

/** Chats and forums show previews with this size. In a frame, the page shows only the picture and its controls. */
const preview = { viewport: { width: 1000, height: 525 }, deviceScaleFactor: 1.2, reducedMotion: "reduce" } as const;
const previews = join(root, "apps/playground/public/assets");
mkdirSync(previews, { recursive: true });
for (const { name, parts } of chapters) {
  const host = await browser.newPage(preview);
  const at = parts[0]?.ask?.at;
  const link = at === undefined ? `chapter/${name}` : `chapter/${name}/at-${at}`;
  await host.setContent(
    `<iframe src="${address}#${link}" style="position: fixed; border: 0" width="1000" height="525">`,
  );
  const frame = host.frameLocator("iframe");
  await frame.getByRole("heading").first().waitFor();
  const slider = frame.getByRole("slider");
  if (at === undefined) await slider.press("End");
  await slider.blur();
  await host.screenshot({ path: join(previews, `${name}.jpg`), quality: 65 });
  await host.close();
}
await close();
