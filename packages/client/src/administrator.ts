/**
 * Changes the members and the leader of a cluster. It sends one request to the leader, follows redirects, and repeats
 * the request until the change applies or is refused. Repeating is harmless: if the change has already been made, the
 * answer says so.
 */
import { type CallOptions, queryOptions, requireKnown, ChangeRefused, NoQuorum, Timeout } from "@synod/calls/internal";
import { addressOf, changeRefusals, type Change, type ChangeRefusal } from "@synod/protocol/internal";
import type {
  ChangeRefused as Refusal,
  NoQuorum as NoQuorumMessage,
  ReconfigurationMessage,
  Redirect,
} from "@synod/protocol/internal";
import { Calls, type Call } from "./base/calls.ts";
import { ClientBase, type ClientPlace } from "./base/client-base.ts";
import { unreachableLeader } from "./base/unreachable-leader.ts";
import { nodeAfter } from "./session/target.ts";

export interface AdministratorOptions extends ClientPlace {
  /** The numbers of the present nodes. */
  readonly nodes: () => readonly number[];
}

/** A change that is in force. */
export interface ChangeMade {
  /** How many changes there have been. */
  readonly number: number;
  /** The first slot that the new members choose. */
  readonly fromSlot: number;
}

type AdministratorMessage = ReconfigurationMessage | Redirect | NoQuorumMessage;

/** The request: a change of members, or a new leader. */
type RequestedChange = Change | { readonly leader: number };

/** The requested change, and the node that received the request. */
interface Asked {
  readonly requested: RequestedChange;
  readonly sequence: number;
  node: number;
  /** The time of the first request since the last refusal. */
  since: number | undefined;
  /** The reason why the last request failed. Requests are repeated if the reason may disappear. */
  refusal: Refusal | NoQuorumMessage | Redirect | undefined;
  /** Whether the last answer has named the successor of a transfer as the leader, and how often it then did not lead. */
  isHandedOver: boolean;
  failedHandovers: number;
  redirects: number;
}

/** The answer is undefined after a change of the leader. */
type ChangeCall = Call<Asked, ChangeMade | undefined>;

/**
 * How long to wait before the request is sent to another node, or is repeated because of another change, in
 * milliseconds.
 */
const soonMs = 50;
/** During an election, two nodes may name each other as leader. So only this many redirects are followed without waiting. */
const quickRedirects = 4;
/** Each failed handover costs an election. One is too few, because an outdated redirect looks the same. */
const maxHandovers = 3;
/** This is long, because a leader waits for a joining node while it makes progress. */
const defaultDeadlineMs = 30_000;
/**
 * Refusals that may pass: another change will end, and a joining node may still be starting or fetching a large
 * snapshot. All others are final.
 */
const passing: ReadonlySet<ChangeRefusal> = new Set([
  "another change is under way",
  "the new node has not answered",
  "the new node has not caught up in time",
]);

export class AdministratorClient extends ClientBase<AdministratorMessage> {
  readonly #nodes: () => readonly number[];
  readonly #calls: Calls<AdministratorMessage, Asked, ChangeMade | undefined>;
  #sequence = 0;

  constructor({ nodes, ...options }: AdministratorOptions) {
    super(options);
    this.#nodes = nodes;
    this.#calls = this.attach(
      new Calls({
        ...this.context,
        ask: (call, unanswered) => this.#ask(call, unanswered),
        take: (message) => this.#take(message),
        givenUp,
      }),
    );
  }

  /**
   * Adds, removes or replaces a node, and resolves when the change is in force.
   *
   * Rejects with ChangeRefused, NoQuorum, Timeout, Cancelled or Closed. After a Timeout or Cancelled, the change may
   * still happen.
   */
  async change(change: Change, options: CallOptions = {}): Promise<ChangeMade> {
    requireKnown("change", options, queryOptions);
    const made = await this.#request(change, options);
    if (made === undefined) throw new TypeError("expected the answer to a change of members");
    return made;
  }

  /**
   * Makes a member the leader, and resolves when it leads. Nothing is lost. If this fails, the present leader
   * continues, or the members elect one.
   *
   * Rejects as `change` does.
   */
  async transfer(node: number, options: CallOptions = {}): Promise<void> {
    requireKnown("transfer", options, queryOptions);
    await this.#request({ leader: node }, options);
  }

  async #request(requested: RequestedChange, options: CallOptions): Promise<ChangeMade | undefined> {
    if (this.#calls.size > 0) throw new ChangeRefused({ reason: "another change is under way" });
    this.#sequence += 1;
    const sequence = this.#sequence;
    const asked = {
      requested,
      sequence,
      node: this.#nodes()[0] ?? 1,
      since: undefined,
      refusal: undefined,
      isHandedOver: false,
      failedHandovers: 0,
      redirects: 0,
    };
    const { deadlineMs = defaultDeadlineMs } = options;
    return this.#calls.call(`${sequence}`, asked, { ...options, deadlineMs });
  }

  #ask({ asked }: ChangeCall, unanswered: boolean): void {
    // A node that has stopped cannot redirect the client, so another one is asked.
    if (unanswered) asked.node = nodeAfter(this.#nodes(), asked.node);
    // A leader may accept this attempt, so the earlier refusal is no longer the final answer.
    if (asked.refusal?.kind === "ChangeRefused") asked.refusal = undefined;
    asked.since ??= this.context.now();
    const { node, sequence, requested } = asked;
    this.context.send(
      addressOf("proposer", node),
      "leader" in requested
        ? { kind: "Transfer", sequence, node: requested.leader }
        : { kind: "Reconfigure", sequence, ...requested },
    );
  }

  #take(message: AdministratorMessage): void {
    if (!("sequence" in message)) return;
    for (const call of this.#calls.named(`${message.sequence}`)) this.#answered(call, message);
  }

  #answered(call: ChangeCall, message: AdministratorMessage): void {
    const { asked } = call;
    if ((message.kind === "Redirect" || message.kind === "NoQuorum") && this.#followHandover(call, message)) return;
    switch (message.kind) {
      case "Reconfigured":
        return this.#calls.answer(call, { number: message.number, fromSlot: message.from });
      case "Transferred":
        return this.#calls.answer(call, undefined);
      case "ChangeRefused":
        return this.#refused(call, message);
      case "NoQuorum":
        asked.refusal = message;
        return this.#askNextNode(call);
      case "Redirect":
        return this.#redirected(call, message);
      default:
        // The cluster may also send other messages. They are not answers to this request.
        return;
    }
  }

  /**
   * A successor that reaches no quorum deposes the leader without winning, and the next leader would hand over again. So the
   * successor is asked until it knows the outcome. Returns true if the answer needs nothing more.
   */
  #followHandover(call: ChangeCall, answer: Redirect | NoQuorumMessage): boolean {
    const { asked } = call;
    if (!("leader" in asked.requested)) return false;
    const successor = asked.requested.leader;
    const named = answer.kind === "Redirect" ? answer.leader : undefined;
    if (asked.isHandedOver && asked.node === successor) {
      if (named === 0 || named === successor) {
        this.#calls.askAfter(call, soonMs);
        return true;
      }
      asked.failedHandovers += 1;
    }
    asked.isHandedOver = named === successor;
    if (asked.failedHandovers < maxHandovers) return false;
    this.#calls.fail(call, new ChangeRefused({ reason: "the successor has not begun to lead in time" }));
    return true;
  }

  #redirected(call: ChangeCall, redirect: Redirect): void {
    const { asked } = call;
    const { leader } = redirect;
    const isReachable = this.#nodes().includes(leader);
    if (leader !== 0 && !isReachable) asked.refusal = redirect;
    else if (asked.refusal?.kind === "Redirect") asked.refusal = undefined;
    if (leader === asked.node || !isReachable) return this.#askNextNode(call);
    asked.node = leader;
    asked.redirects += 1;
    if (asked.redirects <= quickRedirects) this.#calls.ask(call);
    else this.#calls.askAfter(call, soonMs);
  }

  #refused(call: ChangeCall, refusal: Refusal): void {
    const { asked, deadline } = call;
    const now = this.context.now();
    const tookMs = now - (asked.since ?? now);
    asked.since = undefined;
    asked.refusal = refusal;
    const reason = changeRefusals[refusal.reason];
    // There is no time for another attempt. If the deadline interrupted it, nobody would know whether it succeeded, but
    // this refusal is a clear answer.
    const isInTime = now + soonMs + 2 * tookMs < deadline;
    if (reason !== undefined && passing.has(reason) && isInTime) this.#calls.askAfter(call, soonMs);
    else this.#calls.fail(call, errorOf(refusal, asked.requested));
  }

  #askNextNode(call: ChangeCall): void {
    call.asked.node = nodeAfter(this.#nodes(), call.asked.node);
    this.#calls.askAfter(call, soonMs);
  }
}

function givenUp({ refusal, requested }: Asked, afterMs: number): ChangeRefused | NoQuorum | Timeout {
  if (refusal === undefined) return new Timeout({ afterMs });
  if (refusal.kind === "ChangeRefused") return errorOf(refusal, requested);
  if (refusal.kind === "Redirect") return unreachableLeader(refusal, afterMs);
  return new NoQuorum({ reachable: refusal.reachable, needed: refusal.needed, afterMs });
}

function errorOf({ reason: code, reachable, needed }: Refusal, requested: RequestedChange): ChangeRefused {
  const refusal = changeRefusals[code];
  const isSilent = refusal === "the new node has not answered" && "add" in requested;
  const reason = isSilent ? adviceFor(requested.add) : (refusal ?? `for reason ${code}`);
  return new ChangeRefused({ reason, refusal, reachable, needed });
}

function adviceFor(node: number): string {
  return `node ${node} does not answer, and nothing was changed: start the node first, and then repeat the command`;
}
