/**
 * Makes long inputs of CRC-32C short, sixteen bytes at a time, where the host has WebAssembly.
 *
 * An input and its remainder after a division by a multiple of the polynomial have the same checksum. The multiple here has eight
 * terms, and their exponents are multiples of 128. So each step of the division exclusive-ors whole words of sixteen bytes, and
 * only the remainder is left for the tables.
 */
import { copyBytes } from "./copying.ts";
import { assemble } from "./webassembly-text.ts";

/** The exponents of the multiple, divided by 128. */
const exponents = [0, 1, 12, 18, 58, 71, 75, 79] as const;
const wordBytes = 16;
const highest = Math.max(...exponents);
const remainderBytes = highest * wordBytes;
/** Longer inputs are divided part by part, so that a part and its quotient stay in the processor's cache. */
const partBytes = 32 * 1024;
/** Zeros separate a part from its quotient: the words of the quotient before its first one. */
const quotientAt = partBytes + remainderBytes;
const pageBytes = 64 * 1024;
/** From so many bytes on, a division takes less time than the tables. */
export const dividedBytes = 4 * 1024;

declare const WebAssembly:
  | {
      readonly Module: new (code: Uint8Array) => object;
      readonly Instance: new (module: object) => { readonly exports: Readonly<Record<string, unknown>> };
    }
  | undefined;

interface Division {
  readonly bytes: Uint8Array;
  readonly numbers: DataView;
  /** Writes to each place from `at` to `end`, plus `to`, the word at that place less its multiples of the quotient so far. */
  readonly subtract: (at: number, end: number, to: number) => void;
}

/** Undefined until there is a long input, and where the host has no WebAssembly with vectors. */
let division: Division | undefined | "missing";

/**
 * Divides the beginning of the bytes from `start` to `end`.
 *
 * @param before the checksum of the bytes before these, inverted
 * @returns the remainder, which is valid until the next call, and how many bytes it stands for; undefined where the host cannot
 */
export function remainderOf(
  bytes: Uint8Array,
  start: number,
  end: number,
  before: number,
): { readonly remainder: Uint8Array; readonly count: number } | undefined {
  division ??= newDivision() ?? "missing";
  if (division === "missing") return undefined;
  const { bytes: memory, numbers, subtract } = division;
  const count = Math.min(partBytes, (end - start) & -wordBytes);
  copyBytes(bytes, start, start + count, memory, 0);
  numbers.setInt32(0, numbers.getInt32(0, true) ^ before, true);
  const quotientBytes = count - remainderBytes;
  subtract(0, quotientBytes, quotientAt);
  // An earlier part may have had a longer quotient.
  memory.fill(0, quotientAt + quotientBytes, quotientAt + count);
  subtract(quotientBytes, count, 0);
  return { remainder: memory.subarray(quotientBytes, count), count };
}

function newDivision(): Division | undefined {
  if (typeof WebAssembly === "undefined") return undefined;
  let instance;
  try {
    instance = new WebAssembly.Instance(new WebAssembly.Module(moduleBytes()));
  } catch (failure) {
    // Node started with --jitless, for one, has no vectors.
    if (failure instanceof Error && failure.name === "CompileError") return undefined;
    throw failure;
  }
  const { memory, subtract } = instance.exports as {
    readonly memory: { readonly buffer: ArrayBuffer };
    readonly subtract: Division["subtract"];
  };
  return { bytes: new Uint8Array(memory.buffer), numbers: new DataView(memory.buffer), subtract };
}

function moduleBytes(): Uint8Array {
  const multiples = exponents
    .filter((exponent) => exponent < highest)
    .map(
      (exponent) => `
      local.get $at
      v128.load offset=${quotientAt - (highest - exponent) * wordBytes}
      v128.xor`,
    );
  const body = `
    loop
      ;; The address of the result.
      local.get $at
      local.get $to
      i32.add

      ;; The word, less an earlier word of the quotient for each term.
      local.get $at
      v128.load
      ${multiples.join("")}
      v128.store

      ;; Continue with the next word, if it is before the end.
      local.get $at
      i32.const ${wordBytes}
      i32.add
      local.tee $at
      local.get $end
      i32.lt_u
      br_if 0
    end`;
  const pages = Math.ceil((quotientAt + partBytes) / pageBytes);
  return assemble({ pages, name: "subtract", parameters: ["$at", "$end", "$to"], body });
}
