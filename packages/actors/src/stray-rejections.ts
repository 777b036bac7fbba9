/**
 * A command of a user's machine may start a promise that nobody awaits. If its rejection ended the thread, it would end
 * every replica, and again at each replay of the log. So it is only reported. Any other rejection still ends the thread.
 */
import { unescape } from "node:querystring";

/** The function that reports for each module, by the module's path without its extension, which a compiler may change. */
const reporters = new Map<string, (message: string) => void>();
let reported: string | undefined;

export function reportRejectionsOf(url: string, report: (message: string) => void): void {
  if (reporters.size === 0) process.on("unhandledRejection", rejected);
  reporters.set(unescape(new URL(url).pathname).replace(/[cm]?[jt]sx?$/, ""), report);
}

function rejected(reason: unknown): void {
  const stack = reason instanceof Error ? unescape(String(reason.stack)) : undefined;
  // Synod rejects only with errors.
  const report = [...reporters].find(([path]) => stack?.includes(path) ?? true)?.[1];
  if (report === undefined) throw reason;
  const what = stack?.split("\n", 2).join(",").replaceAll(/\s+/g, " ") ?? `a value of type ${typeof reason}`;
  if (what === reported) return;
  reported = what;
  report(
    `a machine started a promise, which was rejected with ${what}; the command did not fail, so make that code synchronous`,
  );
}
