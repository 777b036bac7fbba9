/** The error for a key, value or command that is too large. Clients check the size before they send anything. */
import { limits } from "@synod/protocol";
import { knownByName } from "@synod/wire/internal";

const limited = { keyBytes: "a key", storedBytes: "a value", valueBytes: "a command or query" } as const;

/** A key, a value or a whole command is larger than it may be. Nothing has changed. */
export class LimitError extends Error {
  static {
    knownByName(this, "LimitError");
  }

  override readonly name = "LimitError";
  /** The name of the limit in `limits` of @synod/protocol. */
  readonly limit: keyof typeof limited;
  readonly limitBytes: number;
  /** The size that was refused, or as much of it as was counted. */
  readonly sizeBytes: number;

  /** @param exact describes the value that was too large and its limit, if these are not the usual ones */
  constructor(
    limit: LimitError["limit"],
    sizeBytes: number,
    {
      what = limited[limit],
      limitBytes = limits[limit],
      isPartial = false,
    }: { readonly what?: string; readonly limitBytes?: number; readonly isPartial?: boolean } = {},
  ) {
    super(
      `${what} of ${isPartial ? "at least " : ""}${sizeBytes} bytes is over the limit of ${limitBytes} bytes (${limit})`,
    );
    this.limit = limit;
    this.limitBytes = limitBytes;
    this.sizeBytes = sizeBytes;
  }
}

/** The error for a value that the store has refused. A store without revisions accepts only small values. */
export function tooLargeToStore(sizeBytes: number): LimitError {
  const limitBytes = sizeBytes > limits.largeStoredBytes ? limits.largeStoredBytes : limits.storedBytes;
  return new LimitError("storedBytes", sizeBytes, { limitBytes });
}

/** No cluster takes a larger call, so its encoding can stop here. The writer of a request checks the exact limit. */
export const callLimit = {
  maxBytes: limits.largeValueBytes,
  refusal: (countedBytes: number): LimitError =>
    new LimitError("valueBytes", countedBytes, { limitBytes: limits.largeValueBytes, isPartial: true }),
} as const;
