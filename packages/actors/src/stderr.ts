/** Writes notices to stderr. */

const ignore = (): void => undefined;

/** Drops the notice if the reader of the log has gone. `console.error` does that only until a worker thread is piped to the stream. */
export function toStderr(notice: string): void {
  if (!process.stderr.listeners("error").includes(ignore)) process.stderr.on("error", ignore);
  console.error(notice);
}
