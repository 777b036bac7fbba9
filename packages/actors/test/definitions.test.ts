import { expect, test } from "vitest";
import { importDefinitions } from "../src/definitions.ts";

test("a machine is found in a module whose URL is too long for the name of a file", async () => {
  const code = `// ${"long".repeat(2000)}
    import { defineMachine } from ${JSON.stringify(new URL("../../machines/src/index.ts", import.meta.url))};
    defineMachine(import.meta, { name: "empty", version: 1, initial: () => ({}), commands: {} });`;
  const url = `data:text/javascript,${encodeURIComponent(code)}`;
  expect(await importDefinitions([{ url, machines: [{ name: "empty", version: 1 }] }])).toMatchObject([
    { name: "empty" },
  ]);
});
