/** A page of the console, as tests use it. */
import type { Browser } from "playwright-core";

/** The errors of all pages. */
export const errors: string[] = [];

export async function visitWith(browser: Browser, link: string, width = 1100) {
  const page = await browser.newPage({ viewport: { width, height: 700 }, timezoneId: "Asia/Tokyo" });
  page.setDefaultTimeout(60_000);
  page.on("pageerror", ({ message }) => errors.push(message));
  page.on("console", (message) => /Content Security|Trusted/.test(message.text()) && errors.push(message.text()));
  await page.goto(link);
  return {
    page,
    open: (address: string) => page.goto(link.replace(/#.*/, `#${address}`)),
    follow: (name: string) => page.getByRole("link", { name, exact: true }).first().click(),
    press: (name: string) => page.getByRole("button", { name, exact: true }).click(),
    see: (text: string | RegExp) => page.getByText(text).first().waitFor(),
    [Symbol.asyncDispose]: () => page.close(),
  };
}
