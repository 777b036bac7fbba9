/**
 * A client of named decisions. It proposes a value for a name, and gets the value that was chosen for this name: its
 * own, or an earlier one of another client.
 */
import { type CallOptions, queryOptions, requireKnown, Overloaded } from "@synod/calls/internal";
import { addressOf, nodeOf, type Address, type DecreeMessage } from "@synod/protocol";
import { Calls, type Call } from "./base/calls.ts";
import { ClientBase, type ClientPlace } from "./base/client-base.ts";
import { decodeText, encodeShortKey, encodeShortValue } from "./base/texts.ts";
import { waitMsOf } from "./session/outstanding.ts";
import { nodeAfter } from "./session/target.ts";

export interface DecreeClientOptions extends ClientPlace {
  /** The nodes, each of which has a proposer and a learner. */
  readonly nodes: readonly number[];
}

/** A proposal, and the node that is asked. */
interface Proposal {
  readonly name: Uint8Array;
  readonly value: Uint8Array;
  node: number;
  timesUnanswered: number;
}

export class DecreeClient extends ClientBase<DecreeMessage> {
  readonly #nodes: readonly number[];
  readonly #calls: Calls<DecreeMessage, Proposal, Uint8Array<ArrayBuffer>>;
  /** The node that is asked first. */
  #node: number;

  constructor({ nodes, ...options }: DecreeClientOptions) {
    super(options);
    this.#nodes = nodes;
    this.#node = nodes[0] ?? 1;
    this.#calls = this.attach(
      new Calls({
        ...this.context,
        ask: (call, unanswered) => this.#ask(call, unanswered),
        take: (message, from) => this.#take(message, from),
        abandoned: ({ node }) => {
          if (node === this.#node) this.#node = nodeAfter(nodes, node);
        },
      }),
    );
  }

  /**
   * Proposes `value` for `name`. Resolves with the chosen value, which never changes.
   *
   * Rejects with Timeout; with Overloaded when the nodes have reached their limit for decrees; with LimitError when the
   * name or value is too large; with Cancelled or Closed. After a Timeout the value may still be chosen. Rejects with
   * UnreadableReply when the chosen value is not text; `proposeBytes` accepts any.
   */
  async propose(name: string | Uint8Array, value: string | Uint8Array, options?: CallOptions): Promise<string> {
    requireKnown("propose", options, queryOptions);
    return decodeText(await this.proposeBytes(name, value, options), "proposeBytes");
  }

  /** Like `propose`, but resolves with the bytes of the chosen value. */
  async proposeBytes(
    name: string | Uint8Array,
    value: string | Uint8Array,
    options?: CallOptions,
  ): Promise<Uint8Array<ArrayBuffer>> {
    requireKnown("proposeBytes", options, queryOptions);
    const proposal = {
      name: encodeShortKey(name),
      value: encodeShortValue(value),
      node: this.#node,
      timesUnanswered: 0,
    };
    return this.#calls.call(nameOf(proposal.name), proposal, options);
  }

  /** Asks a proposer to get the value chosen, and the learner of its node for the result. */
  #ask(call: Call<Proposal, Uint8Array<ArrayBuffer>>, unanswered: boolean): void {
    const { asked } = call;
    if (unanswered) {
      asked.timesUnanswered += 1;
      asked.node = nodeAfter(this.#nodes, asked.node);
      // A node that did not answer is not asked first next time.
      this.#node = asked.node;
    }
    const { node, name, value, timesUnanswered } = asked;
    // Each attempt makes another proposer compete for the decree, which slows a busy cluster further.
    const attempts = { isLongPoll: false, timesSent: timesUnanswered + 1, timesUnanswered };
    call.retryAt = this.context.now() + waitMsOf(attempts, value.length);
    this.context.send(addressOf("proposer", node), { kind: "Request", name, value });
    this.context.send(addressOf("learner", node), { kind: "Inquire", name });
  }

  #take(message: DecreeMessage, from: Address): void {
    if (message.kind !== "Response" && message.kind !== "Full") return;
    // The node works, even if the caller has given up meanwhile.
    this.#node = nodeOf(from);
    for (const call of this.#calls.named(nameOf(message.name))) {
      if (message.kind === "Response") this.#calls.answer(call, new Uint8Array(message.value));
      else this.#calls.fail(call, new Overloaded({ message: fullMessage, mayTakeEffect: true }));
    }
  }
}

const fullMessage = "overloaded: the nodes cannot store more decrees";

/** Latin-1 gives each name a different text, even if the name is not valid UTF-8. */
function nameOf(name: Uint8Array): string {
  return Buffer.from(name).toString("latin1");
}
