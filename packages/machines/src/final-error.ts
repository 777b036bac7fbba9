/** Thrown by a handler whose failure would only repeat. It ends the retries. */
export class FinalError extends Error {
  override readonly name = "FinalError";
  readonly _tag = "FinalError";
}

/** By its tag, because a program may have two copies of this package. */
export function isFinalError(error: unknown): boolean {
  try {
    return Object(error)._tag === "FinalError";
  } catch {
    // Handlers may throw anything, even an object that cannot be read.
    return false;
  }
}
