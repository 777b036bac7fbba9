/** The rules for a frame that do not depend on the state of its connection (RFC 9113, section 6). */
import { uint32At } from "../uint32.ts";
import { ConnectionError, errorCodes, protocolError } from "./errors.ts";
import { flags, frameTypes, mostFrameBytes, mostWindowBytes, settings } from "./frames.ts";

const priorityBytes = 5;

/** Checks the stream number and the length of a frame other than DATA and HEADERS. @throws ConnectionError */
export function checkControlFrame(type: number, flag: number, stream: number, content: Buffer): void {
  const { length } = content;
  switch (type) {
    case frameTypes.priority:
      check("PRIORITY", stream !== 0, length === priorityBytes);
      return checkPriority(stream, content);
    case frameTypes.reset:
      return check("RST_STREAM", stream !== 0, length === 4);
    case frameTypes.settings:
      return check("SETTINGS", stream === 0, (flag & flags.acknowledged) === 0 ? length % 6 === 0 : length === 0);
    case frameTypes.ping:
      return check("PING", stream === 0, length === 8);
    case frameTypes.goAway:
      return check("GOAWAY", stream === 0, length >= 8);
    case frameTypes.window:
      return check("WINDOW_UPDATE", true, length === 4);
    case frameTypes.pushPromise:
      throw protocolError("a client must not send a push promise");
  }
}

function check(name: string, isStreamValid: boolean, isLengthValid: boolean): void {
  if (!isStreamValid) throw protocolError(`a ${name} frame has a wrong stream number`);
  if (!isLengthValid) throw new ConnectionError(errorCodes.frameSize, `a ${name} frame has a wrong length`);
}

function checkPriority(stream: number, content: Buffer): void {
  if ((uint32At(content, 0) & mostWindowBytes) === stream) throw protocolError("a stream depends on itself");
}

/** Section 6.5.2. @throws ConnectionError */
export function checkSetting(setting: number, value: number): void {
  if (setting === settings.push && value > 1) throw protocolError("the setting for pushes is neither 0 nor 1");
  if (setting === settings.frameBytes && (value < mostFrameBytes || value >= 2 ** 24)) {
    throw protocolError(`${value} is not a valid limit for frames`);
  }
  if (setting === settings.windowBytes) checkWindow(value);
}

/** @throws ConnectionError */
export function checkWindow(sizeBytes: number): void {
  if (sizeBytes > mostWindowBytes) throw new ConnectionError(errorCodes.flowControl, "a window is too large");
}

/** The compressed headers in a HEADERS frame. @throws ConnectionError */
export function headerBlockOf(flag: number, stream: number, content: Buffer): Buffer {
  if ((stream & 1) === 0) throw protocolError(`${stream} is not a valid stream number for a client`);
  const block = withoutPadding(flag, content);
  if ((flag & flags.priority) === 0) return block;
  check("HEADERS", true, block.length >= priorityBytes);
  checkPriority(stream, block);
  return block.subarray(priorityBytes);
}

/** @throws ConnectionError */
export function withoutPadding(flag: number, content: Buffer): Buffer {
  if ((flag & flags.padded) === 0) return content;
  const padding = content[0] ?? 0;
  if (padding >= content.length) throw protocolError("a frame has more padding than content");
  return content.subarray(1, content.length - padding);
}
