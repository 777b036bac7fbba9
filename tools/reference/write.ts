/**
 * Writes docs/api.md from the types and comments that TypeDoc finds in the sources. TypeDoc's own pages have several
 * headings for each method; this page has one line.
 *
 *     npm run reference                 writes the page
 *     npm run reference -- --check      fails if the page is outdated
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { format } from "oxfmt";
import { Application, Comment, ReflectionKind, type DeclarationReflection, type SignatureReflection } from "typedoc";
import { readManifest, root } from "../workspace.ts";
import { hiddenMembers, sections, type Section } from "./names.ts";

const page = join(root, "docs", "api.md");
const { exports } = readManifest(readFileSync(join(root, "package.json"), "utf8"));
const sourceOf = (entry: string): string =>
  join(root, exports.get(entry.replace("synod", "."))?.get("@synod/source") ?? entry);

/** The summary and the errors. Examples are in the guides. */
function textOf(comment: Comment | undefined): string {
  const tags = comment?.blockTags.flatMap(({ tag, content }) =>
    tag === "@throws" ? `Throws ${Comment.combineDisplayParts(content)}.` : [],
  );
  return [Comment.combineDisplayParts(comment?.summary), ...(tags ?? [])].join(" ").replaceAll(/\s+/g, " ").trim();
}

/** Leaves out what TypeDoc adds to a type as it is written, such as the defaults of type arguments. */
function shortened(code: string): string {
  return code
    .replaceAll(/<ArrayBuffer(Like)?>|: any\b/g, "")
    .replace(/\b(MachineDefinition)<unknown.*>|\b(Sources)<[^>]*>/, "$1$2")
    .replace(/Record<"[^,]*, string>/, "Record<string, string>")
    .replace(/\(args: \[(.*)\]\)/, "($1)");
}

function line(code: string, comment: Comment | undefined): string {
  const text = textOf(comment);
  return `- \`\` ${shortened(code)} \`\`${text === "" ? "" : `: ${text}`}`;
}

function callOf(name: string, { parameters = [], type }: SignatureReflection): string {
  const shown = parameters.map(({ name: each, flags, defaultValue, type: ofEach }) => {
    const isOptional = flags.isOptional || defaultValue !== undefined;
    return `${flags.isRest ? "..." : ""}${each.replace("__namedParameters", "options")}${isOptional ? "?" : ""}: ${ofEach}`;
  });
  return `${name}(${shown.join(", ")}): ${type}`;
}

function linesOf(member: DeclarationReflection): readonly string[] {
  const {
    flags,
    parent,
    signatures,
    getSignature,
    type = getSignature?.type,
    comment = getSignature?.comment,
  } = member;
  const name = `${flags.isStatic ? `${parent?.name}.` : ""}${member.name}${flags.isOptional ? "?" : ""}`;
  return (
    signatures?.map((each) => line(callOf(name, each), each.comment ?? comment)) ?? [line(`${name}: ${type}`, comment)]
  );
}

function entryOf(named: DeclarationReflection): string {
  if (named.children === undefined && !named.kindOf(ReflectionKind.ClassOrInterface)) {
    return `### ${named.name}\n\n${linesOf(named).join("\n")}`;
  }
  const members = (named.children ?? []).filter(
    (each) => !each.kindOf(ReflectionKind.Constructor) && !hiddenMembers.has(each.name) && !/^[[~]/.test(each.name),
  );
  return [`### ${named.name}`, textOf(named.comment), members.flatMap(linesOf).join("\n")].join("\n\n");
}

const entries = [...new Set(sections.map(({ from }) => from))];
const typedoc = await Application.bootstrap({
  entryPoints: entries.map(sourceOf),
  tsconfig: join(import.meta.dirname, "tsconfig.json"),
  excludeExternals: true,
  excludePrivate: true,
  excludeProtected: true,
  skipErrorChecking: true,
  sort: ["source-order"],
  sortEntryPoints: false,
  logLevel: "Error",
});
const project = await typedoc.convert();

function sectionOf({ title, from, names }: Section): string {
  const module = project?.children?.[entries.indexOf(from)];
  const found = names.map((name) => {
    const named = module?.children?.find((each) => each.name === name);
    if (named === undefined) throw new Error(`${from} does not export ${name}; correct tools/reference/names.ts`);
    return named.isReference() ? named.getTargetReflectionDeep() : named;
  });
  const described = found.flatMap((each) => (each.isDeclaration() ? entryOf(each) : []));
  return [`## ${title}`, `Import from \`${from}\`.`, ...described].join("\n\n");
}

const introduction = `# API reference

The names that a program needs. \`npm run reference\` writes this page from the sources. The guides explain
[the store](../packages/client/README.md), [machines](machines.md), and [queues and schedules](jobs.md).`;
const options = JSON.parse(readFileSync(join(root, ".oxfmtrc.json"), "utf8"));
const { code: text } = await format(page, [introduction, ...sections.map(sectionOf)].join("\n\n"), options);
if (!process.argv.includes("--check")) writeFileSync(page, text);
else if (readFileSync(page, "utf8") !== text) {
  console.error("docs/api.md is outdated; run npm run reference");
  process.exitCode = 1;
}
