/**
 * Fault: the folder of a node is restored from an old copy, as if it were a backup. The copy lacks the node's later
 * promises, so the node must refuse to take part.
 */
import { cp, readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import type { Fault } from "./fault.ts";
import { healed, nodeOf } from "./healing.ts";
import { replaceNode } from "./members.ts";

/** How long the node continues after the copy was made. It makes further promises in that time. */
const agesMs = 2000;
/** The time limit for a node to connect to the others, or to report that it does not take part. */
const longestMs = 120_000;
const connection = "is connected";
const refusal = "an old copy";

export const oldFolder: Fault = {
  about: "the folder of a node is restored from an older copy; the node must refuse it, and a new node replaces it",
  machines: 1,
  async begin(world, [machine], signal) {
    // Only one node at a time may be lost for good, as with erased disks.
    await world.changes.run(async () => {
      const { tenant } = machine;
      if (tenant === undefined || signal.aborted) return;
      const node = await nodeOf(world, machine);
      const data = join(tenant.folder, "data");
      const folder = join(data, `node-${node}`);
      // Another fault may fill the disk of the node at the same time.
      const copy = join(tenant.folder, "copy");
      const log = join(tenant.folder, "log.txt");
      /** Resolves when the log of the node contains this text after its first `since` bytes. */
      const says = async (text: string, since: number): Promise<boolean> => {
        const until = performance.now() + longestMs;
        while (!(await readFile(log)).subarray(since).includes(text)) {
          if (signal.aborted || performance.now() > until) return false;
          await pause(100);
          // Another fault of this round may have killed the node.
          await machine.start(signal);
        }
        return true;
      };
      await machine.whileDown(async () => {
        await rm(copy, { recursive: true, force: true });
        await cp(folder, copy, { recursive: true });
      });
      const copied = (await readFile(log)).length;
      await machine.start(signal);
      // A copy counts as old only after another node has learned of a later start.
      if (!(await says(connection, copied))) {
        if (signal.aborted) return;
        throw new Error(`node ${node} was not connected to another node within ${longestMs / 1000} s`);
      }
      await pause(agesMs);
      if (!world.hasPeers) machine.dismiss();
      await machine.whileDown(async () => {
        await rm(folder, { recursive: true });
        await rm(join(data, "filler"), { force: true });
        await cp(copy, folder, { recursive: true });
      });
      const replaced = (await readFile(log)).length;
      await machine.start(signal);
      if (!(await says(refusal, replaced)) && !signal.aborted) {
        throw new Error(`node ${node} takes part with an old copy of its folder`);
      }
      await (world.hasPeers ? healed(world, machine, node, signal) : replaceNode(world, machine, signal));
    });
    return async () => undefined;
  },
};
