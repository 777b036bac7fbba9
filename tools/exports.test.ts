/** Compares what the packages export with what the docs show. It skips the entries `internal`, because only Synod's own packages import them. */
import { readFileSync } from "node:fs";
import { join, posix } from "node:path";
import ts from "typescript";
import { expect, test } from "vitest";
import { filesIn, readManifest, root } from "./workspace.ts";

const read = (path: string): string => readFileSync(join(root, path), "utf8");

/** From a name such as "synod/wire" to its source. `tidy.test.ts` checks that the single packages have the same entries. */
const entries = new Map(
  [...readManifest(read("package.json")).exports].map(([subpath, targets]) => [
    posix.join("synod", subpath),
    join(root, targets.get("@synod/source") ?? subpath),
  ]),
);

const block = /^ *(```+)(.*)\n([^]*?)^ *\1$/gm;

/** The programs of a page, and the code in its text. Quotations of Synod's own sources are not for use. */
function codeIn(page: string): string {
  const programs = [...page.matchAll(block)].filter(([, , kind = ""]) =>
    /^[jt]s(?! file packages\/\S+\/src)/.test(kind),
  );
  const inText = page.replaceAll(block, "").match(/(`+)[^]+?\1|^### \w+$/gm) ?? [];
  return [...programs.map(([, , , program]) => program), ...inText].join("\n");
}

const pages = filesIn(".", "README.md", "docs/**/*.md", "{packages,apps}/*/README.md", "{deploy,examples}/README.md");
const shown = [...pages.map(read).map(codeIn), ...filesIn(".", "examples/**/*.ts").map(read)].join("\n");
const words = new Set(shown.match(/\w+/g));

const options = { module: ts.ModuleKind.NodeNext, customConditions: ["@synod/source"], noLib: true, types: [] };
const host = ts.createCompilerHost(options);
// Parsing the types of libraries would take most of the time.
const program = ts.createProgram([...entries.values()], options, {
  ...host,
  getSourceFile: (path, version) => (path.includes("/node_modules/") ? undefined : host.getSourceFile(path, version)),
});
const checker = program.getTypeChecker();

function exportsOf(entry: string): readonly ts.Symbol[] {
  const source = program.getSourceFile(entries.get(entry) ?? entry);
  const module = source && checker.getSymbolAtLocation(source);
  return module === undefined ? [] : checker.getExportsOfModule(module);
}

const original = (symbol: ts.Symbol): ts.Symbol =>
  symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol;

/** These names, and all types that their declarations lead to: a program may have to name those. */
function withTheirTypes(names: readonly ts.Symbol[]): ReadonlySet<ts.Symbol> {
  const found = new Set(names.map(original));
  const visit = (node: ts.Node): void => {
    if (ts.isBlock(node)) return;
    const name = ts.isTypeReferenceNode(node)
      ? node.typeName
      : ts.isExpressionWithTypeArguments(node) && node.expression;
    const type = name && checker.getSymbolAtLocation(name);
    if (type) found.add(original(type));
    ts.forEachChild(node, visit);
  };
  for (const symbol of found) symbol.declarations?.forEach(visit);
  return found;
}

test("an entry lists its names", () => {
  expect([...entries].filter(([, path]) => /^export (type )?\* from/m.test(readFileSync(path, "utf8")))).toEqual([]);
});

test("the docs show each entry", () => {
  const isShown = (entry: string): boolean =>
    new RegExp(`["\`](@?${entry}|/${posix.basename(entry)})["\`]`).test(shown);
  expect([...entries.keys()].filter((entry) => !isShown(entry))).toEqual([]);
});

test("the docs show each exported name, unless it is a type of one that they show", () => {
  const all = [...entries.keys()].flatMap((entry) => exportsOf(entry).map((symbol) => ({ entry, symbol })));
  const allowed = withTheirTypes(all.map(({ symbol }) => symbol).filter(({ name }) => words.has(name)));
  const others = all.filter(({ symbol }) => !allowed.has(original(symbol)));
  expect(others.map(({ entry, symbol }) => `${entry}: ${symbol.name}`)).toEqual([]);
});

test("each name that the docs import is exported", () => {
  const imported = [...shown.matchAll(/import (?:type )?\{([^}]*)\} from "@?(synod[^"]*)"/g)].flatMap(
    ([, list = "", entry = ""]) =>
      [...list.matchAll(/(?:^|,)\s*(?:type )?(\w+)/g)].map(([, name]) => ({ entry, name })),
  );
  expect(imported).not.toEqual([]);
  expect(imported.filter(({ entry, name }) => !exportsOf(entry).some((symbol) => symbol.name === name))).toEqual([]);
});
