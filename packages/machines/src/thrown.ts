/** Reads what a program has thrown. That may be anything, even an object whose getters throw. */

/** Also one of another realm, such as an error of Node in a test of Jest. */
export function isError(value: unknown): value is Error {
  return value instanceof Error || Object.prototype.toString.call(value) === "[object Error]";
}

/** Undefined if reading throws: the rest of an error is more useful than that failure. */
export function ifReadable<Value>(read: () => Value): Value | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}
