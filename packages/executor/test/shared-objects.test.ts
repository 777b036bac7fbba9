import { defineMachine } from "@synod/machines/internal";
import { expect, test } from "vitest";
import { journalSteps } from "./journal-steps.ts";
import { oneExecutor } from "./one-executor.ts";

const shop = defineMachine(import.meta, {
  name: "shop",
  version: 1,
  initial() {
    const tenant = { catalogue: "x".repeat(600_000), products: [] as object[] };
    tenant.products.push({ tenant });
    return { tenant: tenant as object | undefined, carts: new Map<number, object>() };
  },
  commands: {
    open: (state, id: number) => void state.carts.set(id, { tenant: state.tenant }),
    close: (state, id: number) => void state.carts.delete(id),
    leave: (state) => void (state.tenant = undefined),
  },
});

test("a shared object is freed with its last place, also if it refers to itself, and no base is written before", () => {
  const { command } = oneExecutor(shop);
  for (const id of [1, 2, 3]) command("open", id);
  const steps = journalSteps();
  command("close", 1);
  command("leave");
  command("close", 2);
  expect(steps).not.toContain("beginBase");
  command("close", 3);
  expect(steps).toContain("beginBase");
});
