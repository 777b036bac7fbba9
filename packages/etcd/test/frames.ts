/** Writes frames of HTTP/2 (RFC 9113, section 4.1), as a client sends them. */
import { frameTypes, settingsOf } from "../src/http2/frames.ts";

export function frame(type: number, flag: number, stream: number, content: Uint8Array): Buffer {
  const head = Buffer.alloc(9);
  head.writeUIntBE(content.length, 0, 3);
  head.writeUInt8(type, 3);
  head.writeUInt8(flag, 4);
  head.writeUInt32BE(stream, 5);
  return Buffer.concat([head, content]);
}

export function settingsFrame(values: Parameters<typeof settingsOf>[0]): Buffer {
  return frame(frameTypes.settings, 0, 0, settingsOf(values));
}
