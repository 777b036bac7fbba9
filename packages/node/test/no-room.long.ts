import { expect, test, vi } from "vitest";
import { patient, soon } from "./patience.ts";
import { newThreeNodes, startAll } from "./three-nodes.ts";

test("each node logs once that its snapshots do not fit on the disk, and continues", async () => {
  const machine = { url: new URL("no-room.ts", import.meta.url).href, factory: "newKeyValueMachine" };
  await using world = await newThreeNodes({ machine, snapshotBytes: 1000 });
  await startAll(world);
  await using cluster = await world.connect();
  const client = cluster.client();
  for (let count = 0; count < 5; count++) await client.put("key", "x".repeat(2000), patient);
  const logged = () => world.notices.filter((each) => /has no room for a snapshot: .*no space left/.test(each));
  await vi.waitFor(() => expect(logged()).toHaveLength(3), soon);
});
