/** Fault: a disk becomes full, and has room again later. */
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { runTool } from "../tools.ts";
import type { Fault } from "./fault.ts";

export const full: Fault = {
  about: "the disk of a node is full, and then has room again",
  machines: 1,
  impossible: ({ network }) => (network.isAlone ? undefined : "small disks need a run in its own namespaces"),
  async begin({ hasPeers, changes }, [{ tenant }]) {
    if (tenant === undefined) return async () => undefined;
    const filler = join(tenant.folder, "data", "filler");
    // Both programs end with an error when there is no room left, which is ignored. The first is quick on a large disk.
    const script = '(fallocate --length 1T "$0"; cat /dev/zero >> "$0") 2>/dev/null || true';
    const fill = () => runTool("sh", "-c", script, filler);
    // A peer that was just wiped does not start on a full disk.
    await (hasPeers ? changes.run(fill) : fill());
    return () => rm(filler, { force: true });
  },
};
