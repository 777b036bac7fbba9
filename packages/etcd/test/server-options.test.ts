import { expect, test } from "vitest";
import { EtcdServer } from "../src/index.ts";

test("an option that would limit writes is refused, and not ignored", async () => {
  await expect(EtcdServer.start({ mayWrite: () => false } as never)).rejects.toThrow("use permissionOf");
});

test("an object that only has the methods of a client is refused, because its accounts could not be checked", async () => {
  await expect(EtcdServer.start({ store: { range() {} } } as never)).rejects.toThrow("expected a client of the store");
});
