/**
 * The examples of a README: all blocks that begin with ```ts, in order. Blocks that begin with ```ts fragment are
 * incomplete, and are left out.
 */
export const readmeExamples = (markdown: string): readonly string[] =>
  [...markdown.matchAll(/^```ts[ \t]*\n(.*?)^```[ \t]*$/gms)].map((match) => match[1] ?? "");

/** The packages that a README tells its reader to pack: "jobs" and "client" for `npm run pack -- jobs client`. */
export const packedInReadme = (markdown: string): readonly string[] =>
  /`npm run pack -- ([a-z -]+)`/.exec(markdown)?.[1]?.split(" ") ?? [];
