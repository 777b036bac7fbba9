/** Keeps the figures for operators from growing with the number of names. */

/** This many summaries keep their names. The others are added up under the empty name. */
export const maxNamed = 100;

/** Names those in trouble first. Otherwise it keeps the order, because a ranking by size would begin new series all the time. */
export function boundedFigures<Summary extends { readonly name: string }>(
  all: readonly Summary[],
  isInTrouble: (summary: Summary) => boolean,
  add: (one: Summary, other: Summary) => Summary,
): readonly Summary[] {
  const named: Summary[] = [];
  const others: Summary[] = [];
  for (const summary of [...all.filter(isInTrouble), ...all.filter((each) => !isInTrouble(each))]) {
    // UTF-8 cannot tell lone surrogates apart, so two series would have the same labels.
    (named.length < maxNamed && summary.name.isWellFormed() ? named : others).push(summary);
  }
  return others.length === 0 ? named : [...named, { ...others.reduce(add), name: "" }];
}
