// A state machine of your own, with a schema, an error, a timer and a subscription. It needs zod: `npm install zod`.
// Run it with `npx node examples/02-auctions/main.ts`.
import assert from "node:assert/strict";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Cluster, InvalidInput } from "synod";
import { auctions, TooLow } from "./auctions.ts";

const data = await mkdtemp(join(tmpdir(), "synod-auctions-"));
{
  const cluster = await Cluster.start({ data, machines: [auctions] });
  const house = cluster.clientOf(auctions);
  // The commands of a client run in the order of the calls.
  await Promise.all([
    house.open({ id: "vase", ms: 3000 }),
    house.bid({ id: "vase", cents: 500 }),
    assert.rejects(house.bid({ id: "vase", cents: 300 }), TooLow),
    assert.rejects(house.bid({ id: "vase", cents: 500.5 }), InvalidInput),
  ]);
  await cluster.close();
}
{
  // The same folder again: the auction and its timer are still there.
  const cluster = await Cluster.start({ data, machines: [auctions] });
  for await (const auction of cluster.clientOf(auctions).auction.subscribe("vase")) {
    if (auction?.isOpen) continue;
    assert.equal(auction?.highest, 500);
    console.log(`the vase is sold for ${auction.highest} cents`);
    break;
  }
  await cluster.close();
}
await rm(data, { recursive: true });
