/**
 * Tests what a state table needs of the transport between threads: a reader sees each row completely, and in the order
 * in which its owner wrote the rows, however they arrive. The simulator also tears and delays rows.
 *
 * The harness starts a thread that runs `writeRows`, so that the test involves the memory of two processors:
 *
 *     for (const { name, run } of rowCompliance) test(name, () => run(harness));
 */
import { ComplianceError } from "./compliance-world.ts";
import type { Endpoint, Transport } from "./transport.ts";

/** The rows that an owner writes: their number, and how many small rows come before each large one. */
export interface Rows {
  readonly count: number;
  readonly largeEach: number;
}

export interface RowHarness {
  /** Starts a thread that writes rows to this end. Resolves with this end's transport. */
  start(rows: Rows): Promise<{ readonly transport: Transport; close(): Promise<unknown> }>;
  /** Waits for a turn of the event loop. */
  turn(): Promise<void>;
}

export interface RowCase {
  readonly name: string;
  run(harness: RowHarness): Promise<void>;
}

const smallWords = 16;
/** Larger than a ring. */
const largeWords = 128 * 1024;

/**
 * Runs in the owner's thread. Each word of a row contains the row's number. A row that the transport drops is written
 * again.
 */
export async function writeRows(
  transport: Pick<Transport, "send">,
  reader: Endpoint,
  { count, largeEach }: Rows,
  turn: RowHarness["turn"],
): Promise<void> {
  for (let row = 1; row <= count; row++) {
    const words = (): Uint32Array<ArrayBuffer> => new Uint32Array(wordsOf(row, largeEach)).fill(row);
    while (!transport.send(reader, new Uint8Array(words().buffer))) await turn();
  }
}

function wordsOf(row: number, largeEach: number): number {
  return row % largeEach === 0 ? largeWords : smallWords;
}

function rowCase(name: string, rows: Rows): RowCase {
  return {
    name,
    async run(harness) {
      const { transport, close } = await harness.start(rows);
      let read = 0;
      let fault: string | undefined;
      transport.receive((frame) => {
        const words = new Uint32Array(new Uint8Array(frame).buffer);
        const row = words[0] ?? 0;
        if (words.some((word) => word !== row)) fault ??= `row ${read + 1} arrived half written`;
        else if (row !== read + 1) fault ??= `row ${row} arrived after row ${read}`;
        else if (words.length !== wordsOf(row, rows.largeEach)) fault ??= `row ${row} arrived with another length`;
        read += 1;
      });
      while (read < rows.count && fault === undefined) await harness.turn();
      await close();
      if (fault !== undefined) throw new ComplianceError(`${name}: ${fault}`);
    },
  };
}

export const rowCompliance: readonly RowCase[] = [
  rowCase("rows are seen whole, in the order in which they were written", { count: 20_000, largeEach: Infinity }),
  rowCase("no small row overtakes a large one", { count: 400, largeEach: 10 }),
];
