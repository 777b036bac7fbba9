/** Short texts for roles and messages. */
import type { Film, Seen, TracedMessage } from "@synod/stage";
import { capital, nameOf, namesOf, showReply, type Shown } from "@synod/stage/internal";

/** The purpose of a message. It determines its colour and shape. */
export type Phase = "client" | "first" | "second" | "other";

const phases: Readonly<Record<Exclude<Phase, "other">, RegExp>> = {
  client:
    /^(Request|Response|Read|Redirect|NoQuorum|Begin|Begun|Put|PutReply|Get|GetReply|Commit|NotPrimary|Reconfigur|ChangeRefused)/,
  first: /^(Prepare|Promised|Rejected|VoteRequest|Vote$|NewView|Certificate|Lock)/,
  second: /^(Accept|Any|Append|Decision|PreCommit|Forward|Learned|Write|Written|Refused)/,
};

export function phaseOf({ kind }: Pick<TracedMessage, "kind">): Phase {
  const found = Object.entries(phases).find(([, kinds]) => kinds.test(kind));
  return (found?.[0] as Phase | undefined) ?? "other";
}

/** The kind of a message, and its most important field. */
export function labelOf(message: TracedMessage, most = 30): string {
  const { acceptedValue, value, command, reply, ballot, token } = message;
  if (message.kind === "Promised" && acceptedValue)
    return shorten(`Promised ${String(ballot)}, has ${String(acceptedValue)}`, most);
  const told = typeof reply === "string" ? showReply(reply).replace(/^done, as /, "") : reply;
  const about = value || command || told || ballot || token || "";
  return shorten(`${message.kind} ${shorten(about, 18)}`.trim(), most);
}

export function shorten(field: Shown, most: number): string {
  const text = typeof field === "object" ? JSON.stringify(field) : String(field);
  return text.length <= most ? text : `${text.slice(0, most - 1)}…`;
}

/** What a proposer does, by the state in its status. Other states are not shown. */
const doings: Readonly<Partial<Record<string, string>>> = {
  leading: "leads",
  preparing: "prepares",
  proposing: "proposes",
};

/** The state of a role in one or two words. */
export function stateOf(who: string, seen: Seen, isShort = false, isTiny = false): string {
  const { state, status, isLying, learned } = seen;
  if (state !== "up") return state === "down" ? "down" : "stands still";
  if (isLying) return "lies";
  const { ballot = 0, promised, phase, is, delivered, chosen } = status;
  if (who.startsWith("acceptor")) {
    const highest = Number(promised ?? ballot);
    return highest === 0 ? "" : `${isTiny ? "p" : "promised"} ${highest}`;
  }
  const own = doings[String(status.state ?? phase)] ?? (typeof is === "string" ? is : undefined);
  const number = Number(ballot);
  if (isTiny && delivered !== undefined) return String(delivered);
  if (isTiny) return own ?? (number > 0 ? `b ${number}` : "");
  if (delivered !== undefined) return `up to slot ${delivered}`;
  if (typeof chosen === "boolean") return chosen ? `knows ${learned.at(-1)?.value ?? "it"}` : "";
  return [own, number > 0 ? `${isShort && own !== undefined ? "b" : "ballot"} ${number}` : ""]
    .filter(Boolean)
    .join(", ");
}

/** The fields of a message, except those that all messages have. */
export function fieldsOf(message: TracedMessage) {
  const { at: _at, from: _from, to: _to, kind: _kind, arrives: _arrives, lost, ...fields } = message;
  const own = Object.entries(fields).flatMap(([name, field]) => (field === undefined ? [] : [[name, field] as const]));
  return lost === undefined ? own : [["lost", lost] as const, ...own];
}

/** `A2` for `acceptor 2`. */
export function shortName(name: string): string {
  const [role = "", node = ""] = name.split(" ");
  const letters = { coordinator: "Co", participant: "Pa", "view-server": "V" }[role] ?? role.slice(0, 1).toUpperCase();
  return `${letters}${node}`;
}

const titles: Readonly<Partial<Record<string, string>>> = {
  basic: "Paxos",
  multi: "Multi-Paxos",
  cheap: "Cheap Paxos",
  fast: "Fast Paxos",
  generalized: "Generalized Paxos",
  byzantine: "Byzantine Paxos",
  "fast-byzantine": "Fast Byzantine Paxos",
  derecho: "Derecho",
  peers: "Peers",
  commit: "Paxos Commit",
  "two-phase": "Two-phase commit",
  "three-phase": "Three-phase commit",
  "primary-backup": "Primary-backup",
};

/** The name of a protocol as it is shown. */
export function titleOf({ protocol, scenario }: { readonly protocol: string; readonly scenario: string }): string {
  if (protocol === "lock") return scenario === "with-tokens" ? "With fencing tokens" : "Without fencing tokens";
  return titles[protocol] ?? protocol;
}

/** An event other than a message, as a sentence. */
export function tellNote(text: string, protocol: string): string {
  const [, what, who = ""] = /^(crash|restart): (.*)$/.exec(text) ?? [];
  const names = who.split(", ").map((name) => nameOf(protocol, name));
  const told =
    what === undefined ? text : `${namesOf(names)} ${what}${names.length === 1 ? (what === "crash" ? "es" : "s") : ""}`;
  return `${capital(told)}.`;
}

/** All such events at a time. Several cut links are one sentence. */
export function tellNotes({ notes, play }: Pick<Film, "notes" | "play">, at: number): readonly string[] {
  const texts = notes.filter((note) => note.at === at).map(({ text }) => text);
  const cuts = texts.flatMap((text) => /^the link between nodes (\d+) and (\d+) is cut$/.exec(text)?.slice(1) ?? []);
  const pairs = cuts.flatMap((node, index) => (index % 2 === 0 ? [`${node}–${cuts[index + 1]}`] : []));
  const others = texts.filter((text) => pairs.length < 2 || !/^the link between/.test(text));
  return [
    ...(pairs.length < 2 ? [] : [`The links between nodes ${pairs.join(", ")} are cut.`]),
    ...others.map((text) => tellNote(text, play.protocol)),
  ];
}
