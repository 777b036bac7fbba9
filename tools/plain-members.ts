/**
 * Turns the private members of classes (`#name`) into ordinary properties, in the bundles of a node's threads. V8's middle tier
 * (Maglev) has no fast code for writing private fields, and a node that handles one call at a time runs mostly in that tier.
 */
import { createHash } from "node:crypto";
import { relative } from "node:path";
import type { Plugin } from "rolldown";
import { parseAst } from "rolldown/parseAst";
import { Visitor, type ESTree } from "rolldown/utils";

/** Not `machines`: its objects reach the code of users, which must not see their private members. */
const packages = /^(actors|client|driver|etcd|protocol|replica|storage|store|transports|wire)[/\\]/;

/** @param root the folder that contains the built packages */
export function plainMembers(root: string): Plugin {
  return {
    name: "plain-members",
    transform: (code, id) => {
      const path = relative(root, id);
      return packages.test(path) && code.includes("#") ? withPlainMembers(code, suffixOf(path)) : null;
    },
  };
}

/** A class and its base class may have private members of the same name, so each name ends with the `suffix` and the number of its class. */
export function withPlainMembers(code: string, suffix: string): string {
  const classes: { readonly number: number; readonly names: ReadonlySet<string> }[] = [];
  /** A private name is an operand only in `#name in object`. */
  const leftOperands = new Set<number>();
  const edits: (readonly [start: number, end: number, text: string])[] = [];
  let count = 0;
  new Visitor({
    ClassBody: (body) => void classes.push({ number: count++, names: privateNames(body) }),
    "ClassBody:exit": () => void classes.pop(),
    BinaryExpression: ({ left }) => void leftOperands.add(left.start),
    PrivateIdentifier({ name, start, end }) {
      const plain = `${name}$${suffix}${classes.findLast(({ names }) => names.has(name))?.number}`;
      edits.push([start, end, leftOperands.has(start) ? JSON.stringify(plain) : plain]);
    },
  }).visit(parseAst(code));
  edits.sort(([one], [other]) => one - other);
  const parts = edits.map(([start, , plain], index) => code.slice(edits[index - 1]?.[1], start) + plain);
  return parts.join("") + code.slice(edits.at(-1)?.[1]);
}

function privateNames({ body }: ESTree.ClassBody): ReadonlySet<string> {
  return new Set(body.flatMap((each) => ("key" in each && each.key.type === "PrivateIdentifier" ? each.key.name : [])));
}

function suffixOf(path: string): string {
  return createHash("sha256").update(path).digest("hex").slice(0, 6);
}
