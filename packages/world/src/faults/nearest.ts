/** Suggests names that a caller may have meant. */
import distance from "damerau-levenshtein";

/**
 * Names that contain the word, such as `clock-jump` for `jump`. If there are none, names that differ in one or two
 * letters.
 */
export function nearest(word: string, names: readonly string[]): readonly string[] {
  const whole = names.filter((name) => name.split("-").includes(word));
  if (whole.length > 0) return whole;
  const most = Math.min(2, Math.floor(word.length / 3));
  return names.filter((name) => distance(word, name).steps <= most);
}
