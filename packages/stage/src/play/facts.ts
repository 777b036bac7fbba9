/**
 * Determines facts for the sentence about a message that are not in its fields: lists in words, and conclusions from
 * earlier messages.
 */
import type { Shown } from "../trace/show.ts";
import type { TracedMessage } from "../trace/trace.ts";
import { listOf, numbersOf } from "./names.ts";

/** Values that a sentence may use in addition to the fields of the message. */
export interface Facts {
  /** The contents of a message in words: values, commands, votes or members. */
  readonly list: string;
  /** Whether the same role has sent the same message before. */
  readonly isAgain: boolean;
  /** Whether a role passes on the request of a client. */
  readonly isPassedOn: boolean;
  /** Phase 1 of a ballot in which its proposer has proposed already: the members have changed. */
  readonly isForMembers: boolean;
  readonly toProposer: boolean;
  /** A heartbeat, or its answer, on which a read waits. */
  readonly isForRead: boolean;
  /** The value that was accepted, where the message names only its slot. */
  readonly value?: Shown;
}

/** The facts of each message, by its place. */
export function factsOf(messages: readonly TracedMessage[]): readonly Facts[] {
  /** When each message was first sent. */
  const firstTimes = new Map<string, number>();
  const proposed = new Proposals();
  /** The ballots with a proposal. */
  const leading = new Set<string>();
  /** When a read reached a proposer, and the heartbeats that went out for it. */
  const reads = new Set<string>();
  const rounds = new Set<string>();
  return messages.map((message): Facts => {
    const { at, arrives = at + 1, from, to, kind, ballot, round, lost } = message;
    const name = JSON.stringify([from, kind, ...repeated.map((field) => message[field])]);
    const first = firstTimes.get(name) ?? at;
    firstTimes.set(name, first);
    if (kind === "Read" && lost === undefined) reads.add(`${to} at ${arrives}`);
    if (kind === "Heartbeat" && reads.has(`${from} at ${at}`)) rounds.add(`${from} ${String(round)}`);
    const proposer = kind === "Promised" ? to : from;
    const isForMembers = /^(Prepare|Promised)$/.test(kind) && leading.has(`${proposer} ${String(ballot)}`);
    if (kind === "Accept" && from.startsWith("proposer")) {
      leading.add(`${from} ${String(ballot)}`);
      proposed.take(message);
    }
    const value = message["value"] ?? (kind === "Accepted" ? proposed.acceptedIn(message) : undefined);
    return {
      list: showList(message),
      isAgain: first < at,
      // A learner also has requests of its own, such as the writes of its executor.
      isPassedOn: kind === "Request" && !/^(client|learner)/.test(from),
      isForMembers,
      toProposer: to.startsWith("proposer"),
      isForRead: rounds.has(`${kind === "HeartbeatAck" ? to : from} ${String(round)}`),
      ...(value === undefined ? {} : { value }),
    };
  });
}

/** The values that were proposed to each acceptor, because an `Accepted` may name only its slot and ballot. */
class Proposals {
  readonly #values = new Map<string, Set<Shown>>();

  take({ to, ballot, slot, value, lost }: TracedMessage): void {
    if (value === undefined || lost !== undefined) return;
    const place = [to, ballot, slot].join();
    this.#values.set(place, (this.#values.get(place) ?? new Set()).add(value));
  }

  /** Undefined unless exactly one value was proposed. */
  acceptedIn({ from, ballot, slot }: TracedMessage): Shown | undefined {
    const [value, other] = this.#values.get([from, ballot, slot].join()) ?? [];
    return other === undefined ? value : undefined;
  }
}

/** If these fields are equal, the message is a repetition. */
const repeated = ["ballot", "slot", "value", "digest", "commands", "votes", "transaction", "fromSlot"] as const;

type Row = Readonly<Record<string, Shown>>;

function showList(message: TracedMessage): string {
  const { kind, add, remove } = message;
  if (kind === "Reconfigure") {
    return listOf([...(add ? [`add node ${String(add)}`] : []), ...(remove ? [`remove node ${String(remove)}`] : [])]);
  }
  const rowsOf = (name: string): readonly Row[] =>
    Array.isArray(message[name]) ? message[name].filter((row): row is Row => typeof row === "object") : [];
  const votes = rowsOf("votes").filter((row) => "prepared" in row);
  if (votes.length > 0) return showVotes(votes);
  const accepted = rowsOf("accepted").filter((row) => "value" in row);
  if (accepted.length > 0) return showAccepted(accepted);
  const members = rowsOf("members");
  if (members.length > 0) return numbersOf(members.map((row) => Number(row["node"])));
  const contents = [...rowsOf("values"), ...rowsOf("commands")].map((row) =>
    String(row["value"] || row["command"] || "an empty command"),
  );
  return listOf(contents.map((each) => (/^(no-op|checkpoint)$/.test(each) ? `a ${each}` : each)));
}

/** In Paxos Commit: `the yes of participant 1 and a no for participant 2`. */
function showVotes(votes: readonly Row[]): string {
  const parts = [true, false].flatMap((prepared) => {
    const nodes = votes.filter((vote) => vote["prepared"] === prepared).map((vote) => Number(vote["participant"]));
    const participants = `participant${nodes.length === 1 ? "" : "s"} ${numbersOf(nodes)}`;
    return nodes.length === 0 ? [] : [prepared ? `the yes of ${participants}` : `a no for ${participants}`];
  });
  return listOf(parts);
}

function showAccepted(rows: readonly Row[]): string {
  const [first] = rows;
  if (rows.length === 1 && first !== undefined)
    return `${String(first["value"])}, accepted in slot ${String(first["slot"])} in ballot ${String(first["ballot"])}`;
  return `values accepted in slots ${numbersOf(rows.map((row) => Number(row["slot"])))}`;
}
