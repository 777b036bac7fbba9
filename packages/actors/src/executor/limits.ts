/** The time and the memory that the code of machines gets. */

export const callLimits = { minMs: 100, defaultMs: 10_000, maxMs: 3_600_000 } as const;
