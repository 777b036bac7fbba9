/**
 * Commands for a cluster whose nodes run elsewhere, other than those of its store. They work at the prompt and as
 * commands of the program.
 */
import type { CallOptions } from "@synod/calls/internal";
import { openLine } from "@synod/cli/progress-line";
import type { CopyProgress, RemoteCluster, RoleState } from "@synod/client";
import { standingOf, witnessesOf } from "@synod/client/internal";
import {
  membersOf,
  parseNode,
  ShellError,
  showBytes,
  statusVerbs,
  type Report,
  type Verb,
} from "@synod/client/internal/prompt";
import * as Effect from "effect/Effect";
import { resolve } from "node:path";
import { writeBackup } from "../connection/write-backup.ts";

export const clusterVerbs: Readonly<Record<string, Verb<RemoteCluster>>> = {
  ...statusVerbs,
  holder: {
    usage: "holder NAME",
    help: "prints the client that holds a lock or has won an election",
    words: 1,
    run: async (cluster, [name = ""], options) => {
      const client = cluster.client();
      try {
        // `holder` has no deadline, and would wait for a majority in silence.
        await client.getBytes(name, options);
        const holder = await client.holder(name, { signal: options?.signal });
        return {
          text: holder === undefined ? "nobody" : (holder.holder ?? "a client without a name"),
          data: { by: holder ?? null },
        };
      } finally {
        client.close();
      }
    },
  },
  "break-lock": {
    usage: "break-lock NAME",
    help: "takes a lock or an election away from its holder; prints 1 if it had one, otherwise 0",
    words: 1,
    run: async (cluster, [name = ""], options) => {
      using client = cluster.client();
      return await client.breakLock(name, options);
    },
  },
  transfer: {
    usage: "transfer NODE",
    help: "makes another member the leader",
    words: 1,
    run: async (cluster, [node = ""], options) => {
      await cluster.transferLeadership(parseNode(node), options);
      return undefined;
    },
  },
  snapshot: {
    usage: "snapshot FILE",
    help: "writes a backup of the whole cluster, from which synod init --snapshot makes a new one",
    words: 1,
    run: async (cluster, [file = ""], options) => {
      const { path, sizeBytes } = await writeBackup(resolve(file), cluster.snapshot(), options?.signal);
      return { text: `wrote ${path}: ${sizeBytes} bytes`, data: { path, sizeBytes } };
    },
  },
  members: {
    usage: "members [add NODE | remove NODE | replace OLD NEW]",
    help: "lists the members and their addresses, or changes them; a new node must already be running",
    words: 3,
    optional: 3,
    run: async (cluster, [change, ...nodes], options) => {
      if (change !== undefined) await changeMembers(cluster, change.toLowerCase(), nodes, options);
      return showMembers(cluster);
    },
  },
};

async function changeMembers(
  cluster: RemoteCluster,
  change: string,
  words: readonly string[],
  options: CallOptions | undefined,
): Promise<void> {
  const [first = "", second = ""] = words;
  if (change === "add" && words.length === 1) await replace(cluster, 0, parseNode(first), options);
  else if (change === "remove" && words.length === 1) await remove(cluster, parseNode(first), options);
  else if (change === "replace" && words.length === 2)
    await replace(cluster, parseNode(first), parseNode(second), options);
  else throw new ShellError("expected members, members add NODE, members remove NODE or members replace OLD NEW");
}

/** A mistyped number would seem to be removed already. A node that is still joining has an address. */
async function remove(cluster: RemoteCluster, node: number, options: CallOptions | undefined): Promise<void> {
  if (!cluster.nodes.has(node) && node > highestIn((await cluster.status()).roles))
    throw new ShellError(`node ${node} has never been a member: synod members lists them`);
  await cluster.remove(node, options);
}

/** A terminal shows how much of the state the new node has. */
async function replace(
  cluster: RemoteCluster,
  old: number,
  node: number,
  options: CallOptions | undefined,
): Promise<void> {
  if (old !== 0) await requireNotSwapped(cluster, old, node);
  const copy = Effect.flatMap(openLine(`waiting for node ${node}`), (show) =>
    Effect.promise(() =>
      cluster.replace(old, node, { ...options, onProgress: (progress) => show(showCopy(node, progress)) }),
    ),
  );
  await Effect.runPromise(Effect.scoped(copy));
}

/** With the two numbers swapped, the change would seem to be made already. */
async function requireNotSwapped(cluster: RemoteCluster, old: number, node: number): Promise<void> {
  const { roles } = await cluster.status();
  if (old > highestIn(roles) && membersOf(roles)?.includes(node) === true)
    throw new ShellError(
      `node ${old} has never been a member, and node ${node} is one: expected members replace OLD NEW`,
    );
}

/** The highest number that a member has had. */
function highestIn(roles: readonly RoleState[]): number {
  return Math.max(...roles.map(({ report }) => Number(report?.status["highestNode"] ?? 0)));
}

function showCopy(node: number, { slot, knownSlot, fetchedBytes, sizeBytes }: CopyProgress): string {
  const part =
    sizeBytes > 0 ? `${showBytes(fetchedBytes)} of ${showBytes(sizeBytes)}` : `${slot} of ${knownSlot} slots`;
  return `node ${node} has ${part}`;
}

async function showMembers(cluster: RemoteCluster): Promise<Report> {
  const { leader, roles } = await cluster.status();
  const latest = membersOf(roles);
  const isCatchingUp = (node: number): boolean => {
    const own = roles.filter((role) => role.node === node);
    const statusOf = (role: string) => own.find((each) => each.role === role)?.report?.status ?? {};
    const isInformed = String(membersOf(own) ?? latest) === String(latest);
    return !isInformed || standingOf(node, statusOf) !== "member";
  };
  const hasFailedRole = (node: number): boolean => {
    const own = roles.filter((role) => role.node === node);
    return own.some(({ running }) => running) && own.some(({ running }) => !running);
  };
  const members = (latest ?? [...cluster.nodes.keys()]).map((node) => ({
    node,
    address: cluster.nodes.get(node) ?? "unknown",
    leads: node === leader,
    running: roles.some((role) => role.node === node && role.running),
    ...(witnessesOf(roles).includes(node) && { isWitness: true }),
    ...(hasFailedRole(node) && { hasFailedRole: true }),
    ...(isCatchingUp(node) && { isCatchingUp: true }),
  }));
  const stateOf = (member: (typeof members)[number]): string => {
    if (member.isWitness) return `is the witness${member.running ? "" : ", and is down"}`;
    if (member.leads) return member.hasFailedRole ? "leads, but has a failed role" : "leads";
    if (!member.running) return "is down";
    if (member.hasFailedRole) return "has a failed role";
    return member.isCatchingUp ? "is catching up" : "follows";
  };
  const lines = members.map((member) => `${member.node}  ${member.address}  ${stateOf(member)}`);
  return { text: lines.join("\n"), data: { members } };
}
