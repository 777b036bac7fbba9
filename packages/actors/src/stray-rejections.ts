/**
 * A user's `StateMachine` may start a promise that nobody awaits. If its rejection ended the thread, it would end
 * every replica, and again at each replay of the log. So it is only reported. An error in Synod's own code still ends the
 * thread, because it may have interrupted a role.
 */
import { errorCode } from "@synod/storage/internal";
import { unescape } from "node:querystring";
import { clearImmediate, setImmediate } from "node:timers";

/** The folder with all of Synod's packages. */
const ownPath = pathOf(new URL("../../", import.meta.url));
/** The paths of the users' modules without their extensions, which a compiler may change. */
const modules = new Set<string>();
let reported: string | undefined;
/** The uncaught exception that waits for its report as a rejection. */
let raised: { readonly failure: Error; readonly rethrowing: NodeJS.Immediate } | undefined;

const warn = (message: string): void => process.emitWarning(message, "SynodWarning");

/** If several nodes share the thread, the first one reports. */
export function reportRejectionsOf(url: string, report = warn): void {
  const rejected = (reason: unknown): void => {
    // Node raises a reason that is no error inside an error of its own.
    if (raised?.failure === reason || errorCode(raised?.failure) === "ERR_UNHANDLED_REJECTION")
      clearImmediate(raised?.rethrowing);
    // The user's program has a listener of its own.
    if (process.listenerCount("unhandledRejection") > 1) return;
    const stack = reason instanceof Error ? unescape(String(reason.stack)) : undefined;
    if (stack !== undefined && isOwn(stack)) {
      process.off("unhandledRejection", rejected).off("uncaughtExceptionMonitor", surviveStrictMode);
      return void Promise.reject(reason);
    }
    const what = stack?.split("\n", 2).join(",").replaceAll(/\s+/g, " ") ?? `a value of type ${typeof reason}`;
    if (what === reported) return;
    reported = what;
    report(
      `a machine started a promise, which was rejected with ${what}; the command did not fail, so make that code synchronous`,
    );
  };
  if (modules.size === 0) process.on("unhandledRejection", rejected).on("uncaughtExceptionMonitor", surviveStrictMode);
  modules.add(pathOf(new URL(url)).replace(/[cm]?[jt]sx?$/, ""));
}

/** With `--unhandled-rejections=strict`, a rejection is first an uncaught exception, and is only reported if a listener takes that. */
function surviveStrictMode(failure: Error, origin: NodeJS.UncaughtExceptionOrigin): void {
  if (origin !== "unhandledRejection" || process.listenerCount("uncaughtException") > 0) return;
  process.once("uncaughtException", () => undefined);
  // An error of the entry module has the same origin, but no report of a rejection follows it.
  const rethrowing = setImmediate(() => {
    throw failure;
  });
  raised = { failure, rethrowing };
}

/** Whether a stack has functions of Synod, and none of the user. Those of Node and of libraries may belong to either. */
function isOwn(stack: string): boolean {
  const frames = stack.split("\n").filter((line) => /^\s+at .*:\d+:\d+\)?$/.test(line) && !/[( ]node:/.test(line));
  const isIn = (path: string, frame: string) => ["file://", "(", " "].some((start) => frame.includes(start + path));
  const isUsers = (frame: string): boolean =>
    [...modules].some((path) => isIn(path, frame)) || !(isIn(ownPath, frame) || frame.includes("/node_modules/"));
  return frames.some((frame) => isIn(ownPath, frame)) && !frames.some(isUsers);
}

function pathOf({ pathname }: URL): string {
  return unescape(pathname);
}
