import { expect, test } from "vitest";
import { withLongBounds } from "../src/long-bounds.ts";
import { startSynod } from "./synod-server.ts";

test("a watch of a long key reports it and no other", async () => {
  await using server = await startSynod();
  const put = (key: Uint8Array) => server.store.transact({ success: [{ kind: "put", key, value: "" }] });
  const long = Buffer.from("c".repeat(1025));
  const { revision } = await put(long.subarray(1));
  await put(Buffer.concat([long, long]));
  await put(long);
  for await (const { changes } of withLongBounds(server.store).changes({ key: long, from: revision })) {
    if (changes.length === 0) continue;
    expect(changes).toMatchObject([{ record: { modRevision: revision + 2 } }]);
    break;
  }
});
