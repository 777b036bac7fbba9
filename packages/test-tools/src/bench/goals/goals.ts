/**
 * The goals for the cost of Synod. `synod bench --goals`, `npm run put-path` and `npm run copies` show them beside their
 * figures.
 */

export interface Goal {
  /** What is measured, with its unit. */
  readonly figure: string;
  /** Whether the figure should be at most or at least `value`. */
  readonly bound: "at most" | "at least";
  readonly value: number;
}

/** A goal for clusters with a data folder, and one for clusters in memory. */
export interface GoalsByKept {
  readonly durable: Goal;
  readonly volatile: Goal;
}

/** Counted by `npm run put-path`. */
export const putPathGoals = {
  calls: atMost("function calls of a put", 1000),
  functions: atMost("functions that every put runs", 150),
  files: atMost("files with these functions", 25),
};

/** Counted by `npm run copies`. */
export const copyGoals: GoalsByKept = {
  durable: atMost("copies of each byte of a value, with disks", 7),
  volatile: atMost("copies of each byte of a value, in memory", 3),
};

/** Measured by `synod bench --goals`. */
export const costGoals = {
  idlePercent: both(atMost("no client: % of a core", 1)),
  idleMegabytes: both(atMost("no client: MB of memory", 120)),
  firstPercent: both(atMost("100 puts per second, after the start: % of a core", 4)),
  laterPercent: both(atMost("100 puts per second, later: % of a core", 4)),
  firstToLater: both(atMost("1 client: cost of the first 1000 puts / of later ones", 2)),
  kibibyte: {
    durable: atLeast("1 KiB, 512 clients: puts per core-second", 70_000),
    volatile: atLeast("1 KiB, 512 clients: puts per core-second", 160_000),
  },
  sixtyFourKibibytes: {
    durable: atLeast("64 KiB, 64 clients: puts per core-second", 1760),
    volatile: atLeast("64 KiB, 64 clients: puts per core-second", 3340),
  },
} satisfies Readonly<Record<string, GoalsByKept>>;

/** Measured values for some of these goals. */
export type Figures = Partial<Record<keyof typeof costGoals, number>>;

export function isReached({ bound, value }: Goal, measured: number): boolean {
  return bound === "at most" ? measured <= value : measured >= value;
}

/** Shows a goal and whether a figure has reached it, such as "at most 1000, reached". */
export function showGoal(goal: Goal, measured: number): string {
  return `${goal.bound} ${goal.value}, ${isReached(goal, measured) ? "reached" : "missed"}`;
}

function atMost(figure: string, value: number): Goal {
  return { figure, bound: "at most", value };
}

function atLeast(figure: string, value: number): Goal {
  return { figure, bound: "at least", value };
}

function both(goal: Goal): GoalsByKept {
  return { durable: goal, volatile: goal };
}
