/** Explores small clusters with the default limits. */
import { casesOf, exploredProtocols, limitsOf } from "@synod/museum/internal";
import { expect, test } from "vitest";
import { explore } from "../src/explore/task.ts";

test.each(exploredProtocols)("%s keeps the rules in every state", (name) => {
  const target = { kind: "protocol", name } as const;
  for (const begins of Object.keys(casesOf(target))) {
    const { violation, states } = explore({ target, begins, ...limitsOf(target), visited: new SharedArrayBuffer(4) });
    expect(violation).toBeUndefined();
    expect(states).toBeGreaterThan(10);
  }
});
