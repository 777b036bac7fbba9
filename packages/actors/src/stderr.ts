/** Writes notices to stderr, or passes them to the user's logger. */
import { inspect } from "node:util";

const ignore = (): void => undefined;

/** Drops the notice if the reader of the log has gone. `console.error` does that only until a worker thread is piped to the stream. */
export function toStderr(notice: string): void {
  if (!process.stderr.listeners("error").includes(ignore)) process.stderr.on("error", ignore);
  console.error(notice);
}

/** A logger that throws or rejects must not stop the work that it reports on. Its notice then goes to stderr. */
export function guardedLogger<Rest extends unknown[]>(
  onNotice: (notice: string, ...rest: Rest) => unknown,
): (notice: string, ...rest: Rest) => void {
  return (notice, ...rest) =>
    void new Promise((resolve) => resolve(onNotice(notice, ...rest))).catch((failure: unknown) =>
      toStderr(`synod: ${notice}\nsynod: onNotice failed with ${inspect(failure)}`),
    );
}
