/** Node's `Buffer`, which this package cannot import, because it also runs in browsers. */
const { Buffer }: { readonly Buffer?: { readonly prototype: object; from(memory: ArrayBuffer): Uint8Array } } =
  Object(globalThis);

export function isBuffer(value: object): boolean {
  return Buffer !== undefined && Object.getPrototypeOf(value) === Buffer.prototype;
}

/** A copy with memory of its own. A small Buffer would otherwise keep a whole pool alive, and show it to others. */
export function copyOfBytes(bytes: Uint8Array, asBuffer: boolean): Uint8Array {
  const copy = new Uint8Array(bytes);
  return asBuffer && Buffer !== undefined ? Buffer.from(copy.buffer) : copy;
}
