/** Converts messages to bytes and back. */
export { u32, integer, setU32, setInteger, ByteWriter, ByteReader, type Reference } from "./bytes.ts";
export { newCodec, type Codec } from "./codec.ts";
export { Slab } from "./copying.ts";
export { crc32c } from "./crc32c.ts";
export { DecodeError } from "./decode-error.ts";
export { readFrame, FrameWriter, type FrameOptions, type ReadFrameOptions } from "./frame.ts";
