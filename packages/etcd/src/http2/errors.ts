/** The codes with which HTTP/2 ends a stream or a connection (RFC 9113, section 7). */
export const errorCodes = {
  none: 0,
  protocol: 1,
  flowControl: 3,
  streamClosed: 5,
  frameSize: 6,
  refusedStream: 7,
  cancel: 8,
  compression: 9,
  enhanceYourCalm: 11,
} as const;

/** The client breaks the rules of HTTP/2 or exceeds a limit, so its connection is closed. */
export class ConnectionError extends Error {
  override readonly name = "ConnectionError";
  readonly code: number;

  constructor(code: number, message: string) {
    super(message);
    this.code = code;
  }
}

export function protocolError(why: string): ConnectionError {
  return new ConnectionError(errorCodes.protocol, why);
}
