/** Repeated measurements: how they are taken and shown. */

/** How often each figure is measured. */
export const rounds = Number(process.env["SYNOD_BENCHMARK_ROUNDS"] ?? 2);

/** Measures all contenders in turns, so that a change of the machine's speed affects each. Returns the results of each. */
export async function inTurns<Contender, Result>(
  contenders: readonly Contender[],
  measure: (contender: Contender) => Result | Promise<Result>,
): Promise<readonly (readonly Result[])[]> {
  const results = contenders.map((): Result[] => []);
  for (let round = 0; round < rounds; round++) {
    for (const [index, contender] of contenders.entries()) results[index]?.push(await measure(contender));
  }
  return results;
}

export function median(values: readonly number[]): number {
  const sorted = values.toSorted((one, other) => one - other);
  return ((sorted[(sorted.length - 1) >> 1] ?? NaN) + (sorted[sorted.length >> 1] ?? NaN)) / 2;
}

/** Three digits, because the runs differ in the later ones. */
export function rounded(value: number): string {
  return value.toLocaleString("en-US", { maximumSignificantDigits: 3 });
}

/** The median, and the largest distance of a run from it: "1,230 ±4 %". */
export function withSpread(values: readonly number[]): string {
  const middle = median(values);
  const spread = Math.max(...values.map((value) => Math.abs(value - middle))) / middle;
  return `${rounded(middle)} ±${Math.round(100 * spread)} %`;
}

export function showProgress(text: string): void {
  if (process.stderr.isTTY) process.stderr.write(`\r\x1b[K${text.slice(0, process.stderr.columns - 1)}`);
}
