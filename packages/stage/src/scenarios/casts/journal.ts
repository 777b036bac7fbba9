/**
 * The commands of the clients in a Multi-Paxos scenario, and their description in words. Each command is a line of a
 * journal that every replica keeps.
 */
import { encodeJson, readJson } from "@synod/machines/internal";
import type { Address } from "@synod/protocol";
import { encodeOpen, QueryWriter, ReplyReader, RequestWriter, type StateMachine } from "@synod/replica";
import { ByteReader, ByteWriter } from "@synod/wire";
import { showBytes, type ShowBytes } from "../../trace/show.ts";

/** A line is added at the end, and its number is the reply; a read asks for all lines. */
export function newJournal(): StateMachine {
  let lines: unknown[] = [];
  return {
    name: "journal/1",
    apply: (command, reply) => encodeJson(reply, lines.push(readJson(command))),
    query(query, reply) {
      readJson(query);
      encodeJson(reply, lines);
    },
    snapshot() {
      const writer = new ByteWriter();
      encodeJson(writer, lines);
      return [writer.take()];
    },
    restore(parts) {
      const writer = new ByteWriter();
      for (const part of parts) writer.raw(part);
      lines = readJson(new ByteReader(writer.view())) as unknown[];
    },
  };
}

/** Creates the messages of clients, and remembers their meaning. */
export class Script {
  readonly #lines = new Map<string, string>();
  readonly #requests = new RequestWriter();
  readonly #queries = new QueryWriter();
  readonly #replies = new ReplyReader();

  /** Requests a session. The replica of `replyTo` informs the client. */
  open(client: Address, replyTo: number): Uint8Array {
    return this.#remember(encodeOpen({ client, replyTo }, client), "open a session");
  }

  /** Asks for a line; with the same sequence it is the same request, which runs once. */
  line(client: Address, replyTo: number, session: number, sequence: number, text: string): Uint8Array {
    this.#requests.begin({ client, replyTo, session, sequence, acknowledged: 1 });
    this.#requests.add((command) => encodeJson(command, text));
    return this.#remember(this.#requests.take(), text);
  }

  /** Asks for all lines. */
  query(sequence: number): Uint8Array {
    this.#queries.begin(sequence);
    this.#queries.add((query) => encodeJson(query, null));
    return this.#remember(this.#queries.take(), "all lines");
  }

  /** The session that a reply opens; undefined for other replies. */
  sessionOf(reply: Uint8Array): number | undefined {
    const read = this.#replies.read(reply);
    return read.kind === "opened" ? read.session : undefined;
  }

  readonly show: ShowBytes = (name, bytes) => {
    switch (name) {
      case "value":
        return bytes.length === 0
          ? "no-op"
          : entriesOf(bytes)
              .map((entry) => this.#show(entry))
              .join(" + ");
      case "command":
      case "query":
        return this.#show(bytes);
      case "reply":
        return this.#showReply(bytes);
      default:
        return `${bytes.length} bytes`;
    }
  };

  #remember(bytes: Uint8Array, text: string): Uint8Array {
    this.#lines.set(showBytes(bytes), text);
    return bytes;
  }

  #show(bytes: Uint8Array): string {
    return this.#lines.get(showBytes(bytes)) ?? showBytes(bytes);
  }

  #showReply(bytes: Uint8Array): string {
    const reply = this.#replies.read(bytes);
    const said: string[] = [];
    this.#replies.visit({
      reply: (_index, json) => said.push(JSON.stringify(readJson(json))),
      refused: (_index, reason) => said.push(`refused: ${reason}`),
    });
    if (reply.kind === "halted") return `halted: ${reply.reason}`;
    return reply.kind === "opened" || reply.kind === "closed"
      ? `session ${reply.session}${reply.kind === "closed" ? " closed" : ""}`
      : [`${reply.kind} ${reply.sequence}`, ...said].join(": ");
  }
}

/** The entries of a value, each with its size in front. */
function entriesOf(value: Uint8Array): readonly Uint8Array[] {
  const reader = new ByteReader(value);
  const entries: Uint8Array[] = [];
  while (reader.remaining > 0) {
    const start = reader.offset;
    reader.raw(reader.u32("entry size"), "entry");
    entries.push(value.subarray(start, reader.offset));
  }
  return entries;
}
