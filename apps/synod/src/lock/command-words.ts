/**
 * Finds the command that `synod lock` and `synod elect` must run: its name and everything after it, including flags, as
 * with `env` or `nohup`.
 */
const runners: readonly (string | undefined)[] = ["lock", "elect"];
/** These flags have no value. All other flags do. */
const withoutValue = new Set(["-h", "--help", "--version"]);

/**
 * Inserts `--` before that command, so that its flags are not read as flags of `synod`. Other command lines stay
 * unchanged.
 */
export function separateCommand(words: readonly string[]): readonly string[] {
  if (!runners.includes(words[0])) return words;
  let operands = 0;
  for (let at = 1; at < words.length; at++) {
    const word = words[at] ?? "";
    if (word === "--") break;
    if (!word.startsWith("-")) operands += 1;
    else if (!word.includes("=") && !withoutValue.has(word)) at += 1;
    if (operands === 2) return [...words.slice(0, at), "--", ...words.slice(at)];
  }
  return words;
}
