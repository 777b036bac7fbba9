/**
 * Node's flags for a program that a test starts from the sources. Its threads start from the bundles. It has the V8 flags of the
 * tests, and so shares their compile cache: a program that is killed never writes one of its own.
 */
export const fromSources: readonly string[] = [
  "--conditions=@synod/source",
  "--no-wasm-code-gc",
  `--import=${import.meta.resolve("../../../tools/before-each-file.ts")}`,
];
