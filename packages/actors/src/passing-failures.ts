/** Errors after which it is worth trying again, however often they have happened. */

/** Whether an error says that the process or the system has too many open files. That passes when others close theirs. */
export function lacksFiles(message: string): boolean {
  return /\bE[MN]FILE\b|[Tt]oo many open files/.test(message);
}

const diskErrors = [
  /\b(EIO|ESTALE|ENOTCONN|EROFS|ENOSPC|EDQUOT)\b/,
  // Sockets have these codes too, but Node puts a colon after a code only for files.
  /\b(ETIMEDOUT|EHOSTDOWN|ECONNABORTED): /,
  // `rmSync` and SQLite name no code.
  /Input\/output error|I\/O error|Stale file handle|Read-only file system|No space left on device|Disk quota exceeded/,
  /unable to open database file/,
];

/** Whether an error says that a disk could not be read or written. A network volume may come back, and room may be made. */
export function isDiskError(message: string): boolean {
  return diskErrors.some((pattern) => pattern.test(message));
}

export function mayPass(message: string): boolean {
  return lacksFiles(message) || isDiskError(message);
}
