/**
 * The commands of plain messages, which all members of a cluster deliver in the same order.
 */
import { visible } from "@synod/calls/internal";
import { limits } from "@synod/protocol";
import { textOrBase64 } from "../base/json.ts";
import type { MulticastClient } from "../messages/multicast.ts";
import type { ClusterStatus } from "../status.ts";
import { parseNode } from "./cluster-commands.ts";
import { commandsOf, ShellError, withHelp, type ShellCommands, type Verb } from "./shell.ts";
import type { Watched } from "./status-verbs.ts";
import { visibleBytes } from "./visible.ts";

/** A cluster whose members can send plain messages. */
export interface Multicasting extends Watched {
  multicast(node: number): Pick<MulticastClient, "send" | "batches" | "close">;
}

/** Creates a client for each member when it is first needed. */
export class MemberClients {
  readonly cluster: Multicasting;
  readonly #clients = new Map<number, ReturnType<Multicasting["multicast"]>>();

  constructor(cluster: Multicasting) {
    this.cluster = cluster;
  }

  /** @throws WrongService, RangeError */
  of(node: number): ReturnType<Multicasting["multicast"]> {
    const client = this.#clients.get(node) ?? this.cluster.multicast(node);
    this.#clients.set(node, client);
    return client;
  }

  close(): void {
    for (const client of this.#clients.values()) client.close();
  }
}

export const sendVerb: Verb<MemberClients> = {
  usage: "send NODE TEXT",
  help: "sends a message through a node; prints OK when all members have it",
  words: 2,
  endsWithText: true,
  mostBytes: limits.valueBytes,
  run: async (members, [node = "", text = ""], { lastWord = text, ...options } = {}) => {
    await members.of(parseNode(node)).send(lastWord, options);
    return undefined;
  },
};

/** If there are more messages, only the last ones are shown. */
const mostShown = 1000;
const deadlineMs = 5000;

export const messageVerbs: Readonly<Record<string, Verb<MemberClients>>> = {
  send: sendVerb,
  messages: {
    usage: "messages [NODE [FROM]]",
    help: "prints the messages that a node has delivered, and how to continue",
    words: 2,
    optional: 2,
    run: async (members, [word, start = "1"], asking) => {
      const from = parseFrom(start);
      const status = await members.cluster.status();
      const node = word === undefined ? firstRunning(status) : parseNode(word);
      const client = members.of(node);
      const delivered = status.roles.flatMap(({ report }) => report?.status.delivered ?? []).map(Number);
      if (delivered.length === 0) throw new ShellError("no node answers; see status");
      // This member will deliver everything that any other one has delivered, so all acknowledged messages are
      // included.
      const through = Math.max(...delivered);
      const deadline = AbortSignal.timeout(deadlineMs);
      const signal = asking?.signal === undefined ? deadline : AbortSignal.any([deadline, asking.signal]);
      let messages: readonly Uint8Array[] = [];
      let count = 0;
      let next = from;
      for await (const batch of client.batches({ from, through, signal })) {
        const copies = Array.from(batch, (message) => message.slice());
        messages = [...messages, ...copies].slice(-mostShown);
        count += copies.length;
        next = batch.next;
      }
      if (signal.aborted && count === 0)
        throw new ShellError(`node ${node} does not answer, tried for ${deadlineMs} ms; see status`);
      const part = count > mostShown ? `the last ${mostShown} of ` : "";
      const end = `(${part}${count} ${count === 1 ? "message" : "messages"}, later ones with: messages ${node} ${next})`;
      const text = [...messages.map(showMessage), end].join("\n");
      return { text, data: { count, messages: messages.map(textOrBase64), next } };
    },
  },
};

/**
 * All commands of a prompt. If the protocol has no plain messages, the commands for messages only name a protocol that
 * has them, and are not listed.
 */
export function withMessages(members: MemberClients, areThere: boolean, commands: ShellCommands): ShellCommands {
  const messages = commandsOf(messageVerbs, members);
  return { ...messages, ...withHelp({ ...(areThere && messages), ...commands }) };
}

/** A node that can be asked, if there is one. */
export function firstRunning({ roles }: ClusterStatus): number {
  return roles.find(({ running }) => running)?.node ?? 1;
}

function parseFrom(word: string): number {
  if (/^[1-9]\d{0,14}$/.test(word)) return Number(word);
  throw new ShellError(`expected FROM, a number that messages printed, got '${word}'`);
}

/** A message as one line. */
export function showMessage(message: Uint8Array): string {
  return visible(visibleBytes(message));
}
