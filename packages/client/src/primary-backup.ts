/**
 * A client of primary-backup. It asks the view server for the primary, and sends everything else to the primary.
 *
 * Only one request is under way at a time, in the order of the calls, because the servers remember only the last write
 * of each client.
 */
import { type CallOptions, queryOptions, requireKnown } from "@synod/calls/internal";
import { addressOf, type Address } from "@synod/protocol";
import * as commit from "@synod/protocol/internal/commit";
import { performance } from "node:perf_hooks";
import { Calls, type Call } from "./base/calls.ts";
import { ClientBase, type ClientPlace } from "./base/client-base.ts";
import { decodeText, encodeShortKey, encodeShortValue } from "./base/texts.ts";

type Message = commit.primaryBackup.Message;
type Asked = (commit.primaryBackup.Put | commit.primaryBackup.Get) & Message;
type Reply = commit.primaryBackup.PutReply | commit.primaryBackup.GetReply;

/** The time in milliseconds until the view server is asked again, if the answering server is not the primary. */
const redirectMs = 20;

const viewServer = addressOf("view-server", commit.primaryBackup.viewServerNode);

export class PrimaryClient extends ClientBase<Message> {
  readonly #calls: Calls<Message, Asked, Reply>;
  #primary: Address | undefined;
  /** The view that has named the primary. */
  #view = 0;
  /** Begins with the time, because a later process with the same address must use higher numbers. */
  #sequence = Math.floor((performance.timeOrigin + performance.now()) * 1000);

  constructor(options: ClientPlace) {
    super(options);
    this.#calls = this.attach(
      new Calls({
        ...this.context,
        ask: (call, unanswered) => this.#ask(call, unanswered),
        take: (message) => this.#take(message),
        abandoned: () => this.context.send(viewServer, { kind: "AskView" }),
        mostUnderWay: 1,
      }),
    );
  }

  /** Stores a value. Rejects with Timeout, Overloaded, Cancelled, Closed, or LimitError when key or value is too large. */
  async put(key: string | Uint8Array, value: string | Uint8Array, options?: CallOptions): Promise<void> {
    requireKnown("put", options, queryOptions);
    const write = { key: encodeShortKey(key), value: encodeShortValue(value), removed: false };
    await this.#call({ kind: "Put", sequence: this.#next(), ...write }, options);
  }

  /** Removes a value if there is one. Rejects as `put` does. */
  async delete(key: string | Uint8Array, options?: CallOptions): Promise<void> {
    requireKnown("delete", options, queryOptions);
    const write = { key: encodeShortKey(key), value: new Uint8Array(0), removed: true };
    await this.#call({ kind: "Put", sequence: this.#next(), ...write }, options);
  }

  /** Like `getBytes`, but as a string. Rejects with UnreadableReply if the value is not text. */
  async get(key: string | Uint8Array, options?: CallOptions): Promise<string | undefined> {
    requireKnown("get", options, queryOptions);
    const value = await this.getBytes(key, options);
    return value && decodeText(value, "getBytes");
  }

  /** The value on the server that considers itself the primary; undefined if there is none. Rejects like `put`. */
  async getBytes(key: string | Uint8Array, options?: CallOptions): Promise<Uint8Array<ArrayBuffer> | undefined> {
    requireKnown("getBytes", options, queryOptions);
    const reply = await this.#call({ kind: "Get", key: encodeShortKey(key), sequence: this.#next() }, options);
    return reply.kind === "GetReply" && reply.found ? new Uint8Array(reply.value) : undefined;
  }

  #call(asked: Asked, options: CallOptions | undefined): Promise<Reply> {
    return this.#calls.call(`${asked.sequence}`, asked, options);
  }

  #next(): number {
    this.#sequence += 1;
    return this.#sequence;
  }

  /** Sends the request to the primary, or asks for the primary if it is not known. */
  #ask({ asked }: Call<Asked, Reply>, unanswered: boolean): void {
    if (unanswered) this.#primary = undefined;
    if (this.#primary === undefined) this.context.send(viewServer, { kind: "AskView" });
    else this.context.send(this.#primary, asked);
  }

  #take(message: Message): void {
    switch (message.kind) {
      case "View":
        // A late answer may name a primary that was replaced.
        if (message.primary === 0 || (this.#primary !== undefined && message.view <= this.#view)) return;
        this.#view = message.view;
        this.#primary = addressOf("server", message.primary);
        for (const call of this.#calls.underWay) this.#calls.ask(call);
        return;
      case "NotPrimary":
        for (const call of this.#calls.named(`${message.sequence}`)) {
          this.#primary = undefined;
          this.#calls.askAfter(call, redirectMs);
        }
        return;
      case "PutReply":
      case "GetReply":
        for (const call of this.#calls.named(`${message.sequence}`)) this.#calls.answer(call, message);
        return;
      default:
        return; // This message is not for clients.
    }
  }
}
