/**
 * The tests that need the programs `etcd` and `etcdctl` on the PATH, `npm run test:etcd`: files named `*.etcd.ts`.
 */
import { defineConfig } from "vitest/config";
import base from "./vitest.config.ts";

export default defineConfig({
  ...base,
  test: { ...base.test, include: ["{packages,apps}/*/test/**/*.etcd.ts"] },
});
