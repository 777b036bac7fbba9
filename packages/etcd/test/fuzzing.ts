/** Runs properties with a fixed seed, or, for `npm run fuzz`, with new seeds for a given time. */
import fc from "fast-check";
import { test } from "vitest";

const seconds = Number(process.env["SYNOD_FUZZ_SECONDS"] ?? 0);

type Property = <Values>(property: fc.IRawProperty<Values>) => Promise<void>;

/** A test for one parser. `runs` is the number of inputs for each property that `checks` passes to `holds`. */
export function fuzz(name: string, runs: number, checks: (holds: Property) => Promise<void>): void {
  test(name, { timeout: 1000 * (seconds + 180) }, async () => {
    const end = performance.now() + 1000 * seconds;
    let inputs = 0;
    do {
      // A failure names its seed and the smallest input that causes it.
      const seed = seconds === 0 ? 1 : Math.floor(Math.random() * 2 ** 31);
      await checks(async (property) => {
        await fc.assert(property, { seed, numRuns: runs, timeout: 60_000 });
        inputs += runs;
      });
    } while (performance.now() < end);
    if (seconds > 0) console.log(`${name}: ${inputs} inputs in ${seconds} s`);
  });
}

const edit = fc.record({
  at: fc.nat(),
  removed: fc.nat(2),
  added: fc.array(fc.oneof(fc.constantFrom(0, 1, 127, 128, 255), fc.nat(255)), { maxLength: 2 }),
});

/** Bytes of which a few were replaced, removed or added. Such input gets further in a parser than random bytes. */
export function damaged(valid: fc.Arbitrary<Uint8Array>): fc.Arbitrary<Buffer> {
  return fc.tuple(valid, fc.array(edit, { maxLength: 3 })).map(([bytes, edits]) =>
    edits.reduce<Buffer>((before, { at, removed, added }) => {
      const start = at % (before.length + 1);
      return Buffer.concat([before.subarray(0, start), Buffer.from(added), before.subarray(start + removed)]);
    }, Buffer.from(bytes)),
  );
}

export function pieces(bytes: Buffer, sizeBytes: number): Buffer[] {
  const count = Math.ceil(bytes.length / sizeBytes);
  return Array.from({ length: count }, (_, index) => bytes.subarray(index * sizeBytes, (index + 1) * sizeBytes));
}

/** Calls a parser, which may throw only the error that it documents. */
export function orRefused<Result>(refusal: new (...all: never[]) => Error, parse: () => Result): Result | undefined {
  try {
    return parse();
  } catch (failure) {
    if (failure instanceof refusal) return undefined;
    throw failure;
  }
}
