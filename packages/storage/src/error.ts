/**
 * An operation of the storage failed. After a failed write or sync, a log refuses all further operations, so its role
 * cannot vote any more.
 */
export class StorageError extends Error {
  override readonly name = "StorageError";
  readonly reason:
    /** Bytes before the end of the log are damaged. */
    | "corrupt"
    /** The data has another format, or another version of it. */
    | "version"
    /** Another process or cluster uses the folder. */
    | "in-use"
    /** There is no room left. */
    | "full"
    /** A read, write or sync failed. */
    | "io";
  /** The file or folder, with the byte offset if it is known. */
  readonly where: string;

  constructor(reason: StorageError["reason"], where: string, detail: string, options?: ErrorOptions) {
    super(`${where}: ${detail}`, options);
    this.reason = reason;
    this.where = where;
  }
}

/** Whether an error reports damaged data. */
export function isDamage(cause: unknown): cause is StorageError {
  return cause instanceof StorageError && cause.reason === "corrupt";
}

/**
 * The code of an error of Node, such as "ENOENT"; undefined when it has none. This does not test `instanceof Error`,
 * because Jest runs tests with a global `Error` of their own, and Node's errors are not instances of it.
 */
export function errorCode(cause: unknown): string | undefined {
  return typeof cause === "object" && cause !== null && "code" in cause ? String(cause.code) : undefined;
}

/** An error and its chain of causes. Those from another thread have their fields, but not their classes. */
export function causesOf(failure: unknown): readonly Readonly<Record<string, unknown>>[] {
  const chain: Record<string, unknown>[] = [];
  for (let each = failure; typeof each === "object" && each !== null; each = Object(each).cause) {
    if (chain.includes(Object(each))) break;
    chain.push(Object(each));
  }
  return chain;
}

/** Whether the disk or the user's quota is full. */
export function isFull(cause: unknown): boolean {
  const code = errorCode(cause);
  return code === "ENOSPC" || code === "EDQUOT";
}

/** The message of an error of any class. */
export function errorMessage(cause: unknown): string {
  return typeof cause === "object" && cause !== null && "message" in cause ? String(cause.message) : String(cause);
}
