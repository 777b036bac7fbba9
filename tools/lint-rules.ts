/** Synod's own rules for oxlint. `oxlint.config.ts` says where they hold. */
import type { RuleTester } from "oxlint/plugins-dev";

type Rule = Parameters<RuleTester["run"]>[1];

const oneAssignment: Rule = {
  create(context) {
    type Node = Parameters<typeof context.sourceCode.getText>[0];
    const textsOf = (nodes: readonly Node[]): string =>
      nodes
        .map((node) => (node === null ? "" : context.sourceCode.getText(node)))
        .sort()
        .join();
    const message = "Assign one value in each statement. A tuple is only for a swap.";
    return {
      "VariableDeclarator, AssignmentExpression"(node) {
        const isDeclaration = node.type === "VariableDeclarator";
        if (!isDeclaration && node.type !== "AssignmentExpression") return;
        const targets = isDeclaration ? node.id : node.left;
        let values = isDeclaration ? node.init : node.right;
        while (values?.type === "TSAsExpression" || values?.type === "TSSatisfiesExpression")
          values = values.expression;
        if (targets.type !== "ArrayPattern" || values?.type !== "ArrayExpression" || targets.elements.length < 2)
          return;
        // This takes a list apart, whose values have no expressions of their own.
        if (values.elements.some((value) => value?.type === "SpreadElement")) return;
        const isSwap = textsOf(targets.elements) === textsOf(values.elements);
        if (!isSwap) context.report({ node, message });
      },
    };
  },
};

const ownExports: Rule = {
  create(context) {
    const message = "Export only what this package declares. Import the rest from the package that declares it.";
    const isPackage = (source: { readonly value: string } | null): boolean =>
      source?.value.startsWith("@synod/") === true;
    const imported = new Set<string>();
    return {
      ImportDeclaration({ source, specifiers }) {
        if (isPackage(source)) for (const { local } of specifiers) imported.add(local.name);
      },
      ExportAllDeclaration(node) {
        if (isPackage(node.source)) context.report({ node, message });
      },
      ExportNamedDeclaration(node) {
        const isForeign =
          node.source === null
            ? node.specifiers.some(({ local }) => local.type === "Identifier" && imported.has(local.name))
            : isPackage(node.source);
        if (isForeign) context.report({ node, message });
      },
    };
  },
};

export default { meta: { name: "synod" }, rules: { "one-assignment": oneAssignment, "own-exports": ownExports } };
