/**
 * The frames of HTTP/2 (RFC 9113, section 6).
 */

import { putUint32 } from "../uint32.ts";

export const frameTypes = {
  data: 0,
  headers: 1,
  priority: 2,
  reset: 3,
  settings: 4,
  pushPromise: 5,
  ping: 6,
  goAway: 7,
  window: 8,
  continuation: 9,
} as const;

export const flags = { endStream: 1, acknowledged: 1, endHeaders: 4, padded: 8, priority: 32 } as const;

export const settings = { tableBytes: 1, push: 2, streams: 3, windowBytes: 4, frameBytes: 5, headerBytes: 6 } as const;

export const frameHeadBytes = 9;
/** The largest frame of either end. This is the default, and it is never changed. */
export const mostFrameBytes = 16_384;
export const usualWindowBytes = 65_535;
export const mostWindowBytes = 2 ** 31 - 1;

/** The content of a frame that consists only of 32-bit numbers. */
export function numbers(...all: readonly number[]): Buffer {
  const bytes = Buffer.allocUnsafe(4 * all.length);
  all.forEach((number, index) => putUint32(bytes, 4 * index, number));
  return bytes;
}

/** The content of a frame with settings. */
export function settingsOf(values: readonly (readonly [setting: number, value: number])[]): Buffer {
  const content = Buffer.alloc(6 * values.length);
  values.forEach(([setting, value], index) => {
    content.writeUInt16BE(setting, 6 * index);
    content.writeUInt32BE(value, 6 * index + 2);
  });
  return content;
}
