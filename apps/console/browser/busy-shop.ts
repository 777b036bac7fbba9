/** A shop that takes orders by the thousand. Each tenth is paid at another bank. */
import { defineMachine } from "@synod/machines";
import { joinCluster } from "@synod/node";

export const orders = defineMachine(import.meta, {
  name: "orders",
  version: 1,
  initial: () => ({ count: 0 }),
  commands: {
    place(state, count: number, { workflow }) {
      for (const end = state.count + count; state.count < end; state.count++) {
        const bank = state.count % 10 === 3 ? "north" : "south";
        workflow("checkout").start(bank, { id: `order-${state.count}`, tags: { bank } });
      }
    },
  },
});

const provider = process.argv[3];
const cluster = await joinCluster({ machines: [orders] });
cluster.workflow("checkout", async (run, bank: string) => {
  const charge = async (): Promise<string> => {
    const response = await fetch(`${provider}/charge/${bank}/${run.id}`);
    if (!response.ok) throw new Error(`the bank ${bank} has answered ${response.status}`);
    return response.text();
  };
  // No order recovers by itself while the test runs.
  await run.step("charge", charge, { backoffMs: 3_600_000 });
});
console.log("ready");
