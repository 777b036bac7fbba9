/** A client that compacts the history and saves snapshots. */
import { wait } from "../../until.ts";
import { EtcdClient } from "../client/client.ts";
import type { EtcdContext } from "./context.ts";

export async function maintain(context: EtcdContext): Promise<void> {
  const { randomness, recorder, last } = context;
  using client = new EtcdClient(context, "root");
  for (let turn = 0; !last.aborted; turn++) {
    await wait(randomness.integer(0, 2000), last);
    // The store must refuse a revision that is far in the future.
    const age = randomness.chance(0.05) ? -1e12 : randomness.pick([0, randomness.integer(0, 300)]);
    await client.ask({ kind: "compact", revision: Math.max(2, recorder.revision - age) });
    if (turn % 3 === 0) await client.ask({ kind: "snapshot" }, { deadlineMs: 10_000 });
  }
}
