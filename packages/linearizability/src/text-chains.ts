/**
 * The order of writes that follows from the texts that clients have read. If only one put can have written "a;" and only one append
 * "b;", then a client that read "a;b;" proves that this append came directly after this put.
 */

/** What an operation reads and writes. */
export interface TextUse {
  /** The text that was certainly stored before it. */
  readonly read: string | undefined;
  /** The text that it may store, or append to the stored one. */
  readonly written: string | undefined;
  readonly isAppended: boolean;
}

/** The number of operations that may write a text. */
interface Writers {
  all: number;
  /** How many of them may append it. */
  appending: number;
}

export class TextChains {
  /** For each text that was stored at some time: the text that replaced it. */
  readonly #next = new Map<string, string>();
  /** For each text that only one operation writes: the text that was stored directly after it. */
  readonly #after = new Map<string, string>();

  constructor(uses: readonly TextUse[]) {
    const writers = new Map<string, Writers>();
    for (const { written, isAppended } of uses) {
      if (written === undefined || written === "") continue;
      const { all, appending } = writers.get(written) ?? { all: 0, appending: 0 };
      writers.set(written, { all: all + 1, appending: appending + (isAppended ? 1 : 0) });
    }
    const lengths = [...new Set([...writers.keys()].map(({ length }) => length))];
    const texts = [...new Set(uses.map(({ read = "" }) => read))].sort();
    for (const [index, text] of texts.entries()) {
      // The longer text, which follows in this order, says everything that its beginning says.
      if (texts[index + 1]?.startsWith(text) === true) continue;
      let before: string | undefined;
      for (const end of endsOf(text, writers, lengths)) {
        const stored = text.slice(0, end);
        const written = text.slice(before?.length ?? 0, end);
        if (writers.get(written)?.all === 1) this.#after.set(written, stored);
        if (before !== undefined) this.#next.set(before, stored);
        before = stored;
      }
    }
  }

  /**
   * Whether an operation may have replaced one text by another.
   *
   * @param before the stored text; undefined if there was none, or nobody has read it
   * @param after the same after the operation
   */
  allow(before: string | undefined, written: string | undefined, after: string | undefined): boolean {
    const next = before === undefined ? undefined : this.#next.get(before);
    const required = written === undefined ? undefined : this.#after.get(written);
    return (next === undefined || next === after) && (required === undefined || required === after);
  }
}

/**
 * The places in a text at which the text of each operation ends, if there is only one way to divide it; otherwise nothing.
 *
 * @param lengths the lengths of all written texts
 */
function endsOf(text: string, writers: ReadonlyMap<string, Writers>, lengths: readonly number[]): readonly number[] {
  /** For each place: in how many ways operations can have written the text up to there. */
  const ways = new Uint8Array(text.length + 1);
  /** Where the last of these operations began. */
  const starts = new Map<number, number>();
  ways[0] = 1;
  for (let from = 0; from < text.length; from++) {
    const before = ways[from] ?? 0;
    // Only few places of a long text are the end of an operation.
    if (before === 0) continue;
    for (const length of lengths) {
      const end = from + length;
      const writing = end <= text.length ? writers.get(text.slice(from, end)) : undefined;
      const count = (from === 0 ? writing?.all : writing?.appending) ?? 0;
      if (count === 0) continue;
      // More than two ways make no difference.
      ways[end] = Math.min(2, (ways[end] ?? 0) + before * count);
      starts.set(end, from);
    }
  }
  if (ways[text.length] !== 1) return [];
  const ends: number[] = [];
  for (let end = text.length; end > 0; end = starts.get(end) ?? 0) ends.push(end);
  return ends.reverse();
}
