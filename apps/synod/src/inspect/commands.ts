/** The commands that look into a cluster's machines, queues, workflows, schedules and locks. */
import type { LockClient } from "@synod/client";
import * as Command from "effect/cli/Command";
import { answering, commonFlags, described } from "./answering.ts";
import { jobsCommand } from "./jobs.ts";
import { machinesCommand } from "./machines.ts";
import { runsCommand } from "./runs.ts";
import { schedulesCommand } from "./schedules.ts";
import { table } from "./text.ts";

const locksCommand = Command.make(
  "locks",
  commonFlags,
  answering(async ({ cluster, options }) => {
    const all = await cluster.inspect().locks(options);
    const rows = all.map(({ name, kind, size, holders, waiters }) => {
      return [name, kind === "lock" ? kind : `${kind} of ${size}`, showClients(holders), showClients(waiters)];
    });
    return { lines: table(["name", "kind", "holders", "waiters"], rows, "no locks are held"), data: all };
  }),
).pipe(described("lists the held locks, elections and semaphores, with holders and waiters"));

const maxClients = 5;

function showClients(clients: readonly LockClient[]): string {
  const names = clients.slice(0, maxClients).map(({ holder = "(no name)" }) => holder);
  return (
    [...names, ...(clients.length > maxClients ? [`and ${clients.length - maxClients} more`] : [])].join(", ") || "-"
  );
}

export const inspectingCommands = [machinesCommand, jobsCommand, runsCommand, schedulesCommand, locksCommand];
