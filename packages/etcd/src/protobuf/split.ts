/**
 * Splits the encoded elements of a repeated field into parts, each of which is a message. Only a single element makes a part longer
 * than `maxBytes`.
 *
 * @param elements were encoded by this process, and each has a tag of one byte and a length
 */
export function* split(elements: Buffer, maxBytes: number): Generator<Buffer, void> {
  let start = 0;
  for (let at = 0; elements.length - start > maxBytes && at < elements.length;) {
    const end = endOf(elements, at);
    if (end - start > maxBytes && at > start) {
      yield elements.subarray(start, at);
      start = at;
    }
    at = end;
  }
  if (start < elements.length) yield elements.subarray(start);
}

/** A view of the fields after the first, which must have the same form as an element. */
export function afterFirst(fields: Buffer): Buffer {
  return fields.subarray(endOf(fields, 0));
}

function endOf(elements: Buffer, start: number): number {
  let length = 0;
  for (let at = start + 1, weight = 1; ; at++, weight *= 128) {
    const byte = elements.readUInt8(at);
    length += (byte & 127) * weight;
    if (byte < 128) return at + 1 + length;
  }
}
