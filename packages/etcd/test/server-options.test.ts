import { expect, test } from "vitest";
import { EtcdServer } from "../src/index.ts";

test("an option that would limit writes is refused, and not ignored", async () => {
  await expect(EtcdServer.start({ mayWrite: () => false } as never)).rejects.toThrow("use permissionOf");
});
