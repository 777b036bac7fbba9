/**
 * The commands for every cluster: showing its state, and stopping and restarting its parts.
 */
import type { CallOptions } from "@synod/calls/internal";
import type { NodeRole } from "@synod/protocol";
import { commandsOf, ShellError, type ShellCommands } from "./shell.ts";
import { statusVerbs, type Watched } from "./status-verbs.ts";

/** A cluster whose threads can be controlled. */
export interface Tended extends Watched {
  kill(node: number, role?: NodeRole): Promise<void>;
  restart(node: number, role?: NodeRole): Promise<void>;
}

/** For clusters whose members can change. */
export interface Members {
  add(node: number, options?: CallOptions): Promise<unknown>;
  remove(node: number, options?: CallOptions): Promise<unknown>;
  replace(old: number, node: number, options?: CallOptions): Promise<unknown>;
  transferLeadership(node: number, options?: CallOptions): Promise<unknown>;
}

export interface ClusterDesk {
  readonly cluster: Tended;
  /** The roles that its nodes have. */
  readonly roles: readonly NodeRole[];
  /** Undefined when the members cannot change. */
  readonly members?: Members | undefined;
  /** Stops the prompt: no further line is read. */
  readonly quit: () => void;
}

export function clusterCommands({ cluster, roles, members, quit }: ClusterDesk): ShellCommands {
  return {
    ...commandsOf(statusVerbs, cluster),
    kill: {
      usage: "kill NODE[/ROLE]",
      help: "kills the threads of a node, or of one role, like a crash",
      words: 1,
      run: async ([target = ""]) => {
        const { node, role } = parseTarget(target, roles);
        await cluster.kill(node, role);
        return undefined;
      },
    },
    restart: {
      usage: "restart NODE[/ROLE]",
      help: "starts a killed node or role again",
      words: 1,
      run: async ([target = ""]) => {
        const { node, role } = parseTarget(target, roles);
        await cluster.restart(node, role);
        return undefined;
      },
    },
    ...(members && memberCommands(members)),
    quit: {
      usage: "quit",
      help: "stops the cluster",
      words: 0,
      run: async () => {
        quit();
        return undefined;
      },
    },
  };
}

function memberCommands(members: Members): ShellCommands {
  return {
    add: {
      usage: "add NODE",
      help: "starts a new node and adds it to the members",
      words: 1,
      run: async ([node = ""], options) => {
        await members.add(parseNode(node), options);
        return undefined;
      },
    },
    remove: {
      usage: "remove NODE",
      help: "removes a node from the members; it then stops by itself",
      words: 1,
      run: async ([node = ""], options) => {
        await members.remove(parseNode(node), options);
        return undefined;
      },
    },
    replace: {
      usage: "replace OLD NEW",
      help: "replaces a member by a new node",
      words: 2,
      run: async ([old = "", node = ""], options) => {
        await members.replace(parseNode(old), parseNode(node), options);
        return undefined;
      },
    },
    transfer: {
      usage: "transfer NODE",
      help: "makes another member the leader",
      words: 1,
      run: async ([node = ""], options) => {
        await members.transferLeadership(parseNode(node), options);
        return undefined;
      },
    },
  };
}

export function parseNode(word: string): number {
  if (/^[1-9]\d{0,8}$/.test(word)) return Number(word);
  throw new ShellError(`expected the number of a node, such as 4, got '${word}'`);
}

function parseTarget(
  target: string,
  roles: readonly NodeRole[],
): { readonly node: number; readonly role: NodeRole | undefined } {
  const [, digits, name] = /^(\d{1,9})(?:\/([\w-]+))?$/.exec(target) ?? [];
  if (digits === undefined)
    throw new ShellError(`expected NODE or NODE/ROLE, such as 1 or 1/acceptor, got '${target}'`);
  const role = roles.find((each) => each === name);
  if (name !== undefined && role === undefined) {
    throw new ShellError(`no role '${name}': expected one of ${roles.join(", ")}`);
  }
  return { node: Number(digits), role };
}
