/** Rows that make the tables large. Their contents follow from their keys, so nobody has to remember them. */
import { createHash } from "node:crypto";

export interface BallastRow {
  readonly batch: number;
  readonly place: number;
  /** How often the batch has been written. */
  readonly edition: number;
  readonly text: string;
}

/** Some rows fit into a page of the file, and others take several. */
const rowBytes = [256, 768, 3072, 12_288] as const;
const repeats = 16;
export const batchBytes = repeats * rowBytes.reduce((sum: number, each) => sum + each, 0);

export function batchOf(batch: number, edition: number): readonly BallastRow[] {
  const sizes = Array.from({ length: repeats }, () => rowBytes).flat();
  return sizes.map((sizeBytes, place) => {
    const hash = createHash("shake128", { outputLength: (sizeBytes / 4) * 3 });
    return { batch, place, edition, text: hash.update(`${batch} ${place} ${edition}`).digest("base64") };
  });
}

export function digestOf(rows: Iterable<BallastRow>): string {
  const hash = createHash("sha256");
  for (const { batch, place, edition, text } of rows) hash.update(`${batch} ${place} ${edition} ${text}\n`);
  return hash.digest("hex");
}
