/** The first seed in which a checker finds each bug. `npm run museum-seeds` records them. */
import recorded from "./found.json" with { type: "json" };

export const found: Readonly<Partial<Record<string, { readonly checker: string; readonly seed: number }>>> = recorded;

/** The link of the playground that shows an exhibit. */
export function linkTo(exhibit: string): string {
  const seed = found[exhibit]?.seed;
  if (seed === undefined) throw new RangeError(`no seed of ${exhibit} is recorded: npm run museum-seeds ${exhibit}`);
  return `seed/${seed}/exhibit-${exhibit}`;
}
