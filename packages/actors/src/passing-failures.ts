/** Errors after which it is worth trying again, however often they have happened. An error counts also as the cause of another. */
import { causesOf, errorCode, errorMessage } from "@synod/storage/internal";

const diskCodes = ["EIO", "ESTALE", "ENOTCONN", "EROFS", "ENOSPC", "EDQUOT"];
/** A network volume has these codes, but so has a connection that fails. */
const volumeCodes = ["ETIMEDOUT", "EHOSTDOWN", "ECONNABORTED"];
/** SQLite's primary result codes IOERR, FULL and CANTOPEN. */
const sqliteCodes = [10, 13, 14];

/** Whether an error says that the process or the system has too many open files. That passes when others close theirs. */
export function lacksFiles(failure: unknown): boolean {
  return hasCode(failure, "EMFILE", "ENFILE");
}

/** Whether an error says that a disk could not be read or written. A network volume may come back, and room may be made. */
export function isDiskError(failure: unknown): boolean {
  return (
    hasCode(failure, ...diskCodes) ||
    causesOf(failure).some(({ code, syscall, errcode }) =>
      code === "ERR_SQLITE_ERROR"
        ? sqliteCodes.includes(Number(errcode) & 0xff)
        : volumeCodes.includes(String(code)) && syscall !== undefined && syscall !== "connect",
    )
  );
}

export function mayPass(failure: unknown): boolean {
  return lacksFiles(failure) || isDiskError(failure);
}

/** Whether an error or one of its causes has one of these codes. */
export function hasCode(failure: unknown, ...codes: readonly string[]): boolean {
  return causesOf(failure).some((each) => codes.includes(systemCode(each) ?? ""));
}

/** See `failureCode` of `RoleState`. */
export function failureCodeOf(failure: unknown): string | undefined {
  return ["EACCES", "different"].find((code) => hasCode(failure, code));
}

const codesByText = Object.entries({
  EMFILE: "Too many open files",
  EIO: "Input/output error",
  ESTALE: "Stale file handle",
  EROFS: "Read-only file system",
  ENOSPC: "No space left on device",
  EDQUOT: "Disk quota exceeded",
});

/** Node 24 has the system's error only in the message if a worker thread cannot start, and for most errors of `rmSync`. */
function systemCode(error: Readonly<Record<string, unknown>>): string | undefined {
  const code = errorCode(error);
  const message = errorMessage(error);
  if (code === "ERR_WORKER_INIT_FAILED") return message.split(" ").at(-1);
  if (code !== "" || error["syscall"] !== "rm") return code;
  return codesByText.find(([, text]) => message.includes(`: ${text}`))?.[0];
}
