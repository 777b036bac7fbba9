import { basename } from "node:path";

/**
 * The words for `synod`, if the program was called by the name `etcd` or as `synod etcd`. etcd's flags have rules of their own,
 * so `--` keeps them from being read as flags of `synod`.
 */
export function wordsAsEtcd(program: string, words: readonly string[]): readonly string[] | undefined {
  if (basename(program) === "etcd") return ["etcd", "--", ...words];
  return words[0] === "etcd" ? ["etcd", "--", ...words.slice(1)] : undefined;
}
