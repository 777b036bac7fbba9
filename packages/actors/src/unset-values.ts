/** Finds a variable that machines use, and that their program sets only below the place at which an executor leaves it. */
import { parse, type AnyNode, type Node, type Program } from "acorn";
import { analyze, type Reference, type Variable } from "eslint-scope";

/** As in a stack: both count from 1. */
export interface Place {
  readonly lineNumber: number;
  readonly columnNumber: number;
}

/** What follows a variable when its object is changed, as in `fees.eur = 30` or `fees.set("eur", 30)`. */
const change =
  /(?:\.[\w$]+|\[[^\]]*\])*(?:\s*(?:[-+*/|&?]*=(?![=>])|\+\+|--)|\.(?:set|add|push|unshift|splice|delete|clear)\()/y;

/**
 * @param text JavaScript
 * @param stacks the program's calls that have led to each definition, the innermost first; the program is left at the last definition
 */
export function unsetValueOf(
  text: string,
  isModule: boolean,
  stacks: readonly (readonly Place[])[],
): string | undefined {
  const sourceType = isModule ? "module" : "commonjs";
  const program = parse(text, { ecmaVersion: "latest", sourceType, ranges: true });
  const lines = [0, ...Array.from(text.matchAll(/\r\n|[\n\r\u2028\u2029]/g), (end) => end.index + end[0].length)];
  const calls = stacks.map((stack) => stack.map((at) => (lines[at.lineNumber - 1] ?? 0) + at.columnNumber - 1));
  const left = calls.at(-1)?.at(-1);
  // A callback runs when the top level has ended.
  if (left === undefined || nodesAround(program, left).some(({ type }) => type.includes("Function"))) return undefined;
  const tree = program as unknown as Parameters<typeof analyze>[0];
  const variables = analyze(tree, { ecmaVersion: 2026, sourceType }).globalScope?.childScopes[0]?.variables ?? [];
  const code = calls.flat().flatMap((at) => argumentsAt(program, at));
  const isInCode = (reference: Reference): boolean => code.some((node) => contains(node, nodeOf(reference)));
  const references = variables.flatMap((variable) => variable.references);
  const used = new Set<Variable>();
  for (const node of code) {
    for (const reference of references) {
      const variable = reference.resolved;
      if (variable === null || used.has(variable) || !contains(node, nodeOf(reference))) continue;
      used.add(variable);
      code.push(...declarationsOf(variable));
    }
  }
  const isChange = (reference: Reference): boolean => {
    change.lastIndex = nodeOf(reference).end;
    return reference.isWrite() || change.test(text) || text.endsWith("Object.assign(", nodeOf(reference).start);
  };
  const isSetBelow = (variable: Variable): boolean =>
    variable.defs.every(({ type }) => type !== "ImportBinding") &&
    (declarationsOf(variable).some((node) => node.end > left && hasValue(node)) ||
      variable.references.some((each) => nodeOf(each).start > left && !isInCode(each) && isChange(each)));
  return [...used].find(isSetBelow)?.name;
}

function argumentsAt(program: Program, at: number): readonly Node[] {
  const call = nodesAround(program, at).findLast((node) => node.type === "CallExpression");
  return call?.arguments ?? [];
}

/** The outermost first. */
function nodesAround(node: AnyNode, at: number): readonly AnyNode[] {
  const children: readonly (AnyNode | null | undefined)[] = Object.values(node).flat();
  const child = children.find((each) => each?.type !== undefined && each.start <= at && at < each.end);
  return child ? [node, ...nodesAround(child, at)] : [node];
}

/** A function is there from the start, and `var cache;` sets nothing. */
function hasValue(node: AnyNode): boolean {
  return node.type !== "FunctionDeclaration" && !(node.type === "VariableDeclarator" && node.init === null);
}

function declarationsOf({ defs }: Variable): readonly AnyNode[] {
  return defs.map(({ node }) => node as unknown as AnyNode);
}

function nodeOf({ identifier }: Reference): Node {
  return identifier as unknown as Node;
}

function contains(outer: Node, inner: Node): boolean {
  return outer.start <= inner.start && inner.end <= outer.end;
}
