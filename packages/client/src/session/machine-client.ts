/**
 * A client of any state machine, given the codec of its commands, queries and replies.
 */
import { type CallOptions, type QueryOptions, queryOptions, rejectUnknown } from "@synod/calls/internal";
import { encodeJson, readJson } from "@synod/machines/internal";
import type { ByteReader, ByteWriter } from "@synod/wire";
import type { Connection } from "./connection.ts";

/** Converts the commands, queries and replies of a state machine to bytes and back. */
export interface MachineCodec<Command, Reply, Query, Answer> {
  readonly encodeCommand: (writer: ByteWriter, command: Command) => void;
  readonly readReply: (reader: ByteReader) => Reply;
  readonly encodeQuery: (writer: ByteWriter, query: Query) => void;
  readonly readAnswer: (reader: ByteReader) => Answer;
}

/**
 * The codec of a `jsonMachine`. A value that JSON cannot represent is refused, and the error names its place. The types
 * are those of the machine's functions; JSON cannot check them. JSON has no `undefined`: if a function returns it, the
 * client gets `null`, so use `null` in `Reply` and `Answer`.
 */
export function jsonCodec<Command, Reply, Query = unknown, Answer = unknown>(): MachineCodec<
  Command,
  Reply,
  Query,
  Answer
> {
  return {
    encodeCommand: encodeJson,
    readReply: (reader) => readJson(reader) as Reply,
    encodeQuery: (writer, query) => encodeJson(writer, query, "query"),
    readAnswer: (reader) => readJson(reader) as Answer,
  };
}

export class MachineClient<Command, Reply, Query, Answer> {
  readonly #connection: Connection;
  readonly #codec: MachineCodec<Command, Reply, Query, Answer>;

  constructor(connection: Connection, codec: MachineCodec<Command, Reply, Query, Answer>) {
    this.#connection = connection;
    this.#codec = codec;
  }

  /** Runs a command once, and resolves with its reply. Rejects with a ClientError. */
  command(command: Command, options?: CallOptions): Promise<Reply> {
    const { encodeCommand, readReply } = this.#codec;
    return (
      rejectUnknown("command", options, queryOptions) ??
      this.#connection.session.command((writer) => encodeCommand(writer, command), readReply, options)
    );
  }

  /** Reads the state without writing to the log, linearizably unless `staleMs` is set. Rejects with a ClientError. */
  query(query: Query, options?: QueryOptions): Promise<Answer> {
    const { encodeQuery, readAnswer } = this.#codec;
    return (
      rejectUnknown("query", options, queryOptions) ??
      this.#connection.session.query((writer) => encodeQuery(writer, query), readAnswer, options)
    );
  }

  /** Fails unanswered calls with `Closed`, ends the session, and leaves the cluster. You need not wait for anything. */
  close(): void {
    this.#connection.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }
}
