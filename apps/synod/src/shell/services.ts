/** The commands at the prompt of `synod up`, which depend on the service of the protocol. */
import type { Cluster } from "@synod/cluster";
import {
  clusterCommands,
  commandsOf,
  MemberClients,
  entriesVerb,
  keysOf,
  revisionVerbs,
  storeVerbs,
  withMessages,
  type KeysFrom,
  type ShellCommands,
} from "@synod/client/internal/prompt";
import { offerConsole } from "../console/prompt.ts";
import { decreeCommands } from "./decree-commands.ts";
import { transactionCommands } from "./transaction-commands.ts";
import { valueCommands } from "./value-commands.ts";

/** The commands for a cluster. */
export interface PromptCommands {
  readonly commands: ShellCommands;
  /** Suggests first commands. `node` is the node that they kill. */
  hint(node: number): string;
  /** Describes the effect of `quit`. */
  readonly quitting: string;
  /** The existing keys, for completion; undefined if they cannot be listed. */
  readonly keysFrom?: KeysFrom;
  close(): void;
}

type ServiceCommands = Omit<PromptCommands, "quitting">;

/** @param quit called when no further line must be read */
export function openCommands(cluster: Cluster, quit: () => void): PromptCommands {
  const { commands, ...prompt } = serviceOf(cluster);
  const senders = new MemberClients(cluster);
  const members = cluster.options.plan.joiners && cluster;
  const roles = [...new Set(cluster.options.plan.nodes.flatMap((node) => node.roles))];
  const isKept = cluster.options.data !== undefined;
  const quitting = `stops the cluster${isKept ? "" : ", and deletes its data, which is only in memory"}`;
  return {
    ...prompt,
    quitting,
    commands: withMessages(senders, sendsMessages(cluster), {
      ...commands,
      ...clusterCommands({ cluster, roles, members, quit }),
    }),
    close: () => {
      senders.close();
      prompt.close();
    },
  };
}

function serviceOf(cluster: Cluster): ServiceCommands {
  switch (cluster.options.plan.service) {
    case "store":
      return storeOf(cluster);
    case "decrees":
      return decreesOf(cluster);
    case "transactions":
      return transactionsOf(cluster);
    case "values":
      return valuesOf(cluster);
  }
}

function sendsMessages(cluster: Cluster): boolean {
  return cluster.options.plan.access.requests === "member";
}

function decreesOf(cluster: Cluster): ServiceCommands {
  const client = cluster.decrees();
  return {
    commands: decreeCommands(client),
    hint: (node) => `Try: propose color red, propose color blue, kill ${node}, propose color green, restart ${node}.`,
    close: () => client.close(),
  };
}

function transactionsOf(cluster: Cluster): ServiceCommands {
  const client = cluster.transactions();
  return {
    commands: transactionCommands(client),
    hint: (node) => `Try: begin, put - city Vienna, put - river Danube, commit -, get city, kill ${node}, status.`,
    close: () => client.close(),
  };
}

function valuesOf(cluster: Cluster): ServiceCommands {
  const client = cluster.values();
  return {
    commands: valueCommands(client),
    hint: () => "Try: put city Vienna, get city, status, kill 2, get city, restart 2.",
    close: () => client.close(),
  };
}

function storeOf(cluster: Cluster): ServiceCommands {
  const client = cluster.client();
  const page = offerConsole(cluster);
  const first = sendsMessages(cluster) ? "send 1 hello, messages 2, put city Vienna" : "put city Vienna, get city";
  return {
    commands: {
      ...commandsOf({ ...storeVerbs, entries: entriesVerb }, client),
      ...commandsOf(revisionVerbs, client),
      console: page.command,
    },
    hint: (node) =>
      `Try: ${first}, kill ${node}, get city, status, restart ${node}.\nconsole shows the cluster in your browser.`,
    keysFrom: keysOf(client),
    close: () => {
      page.close();
      client.close();
    },
  };
}
