/** How a built-in machine turns the objects and timers of its earlier versions into rows. */

export interface EarlierTimer {
  /** In milliseconds since 1970. */
  readonly at: number;
  readonly command: string;
  readonly input: unknown;
}

/** Nobody may change them. */
export interface EarlierData<State> {
  readonly version: number;
  readonly state: State;
  /** By their ids. None of them runs any more. */
  readonly timers: ReadonlyMap<number, EarlierTimer>;
}

export interface ConversionContext {
  readonly now: number;
  /** Returns the id of the new timer. */
  readonly setTimer: (timer: EarlierTimer) => number;
  readonly notify: (notice: string) => void;
}

/** Writes the rows of about one job or run. */
export type ConversionStep<Tables> = (tables: Tables, context: ConversionContext) => void;

export interface Conversion<State = never, Tables = never> {
  /** The last version that had objects. */
  readonly lastVersion: number;
  /** The same data must give the same steps, because the next executor skips as many as are done. */
  readonly steps: (earlier: EarlierData<State>) => Iterable<ConversionStep<Tables>>;
}
