/** The first seed in which a checker finds each bug. `npm run museum-seeds` records them. */
import recorded from "./found.json" with { type: "json" };

export const found: Readonly<Partial<Record<string, { readonly checker: string; readonly seed: number }>>> = recorded;
