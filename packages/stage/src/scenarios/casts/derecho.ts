/**
 * The roles of an atomic multicast scenario: a member on each node, and one client for each member.
 */
import type { RoleStatus } from "@synod/protocol";
import * as derecho from "@synod/protocol/internal/derecho";
import { seededRandom } from "../../simulated/random.ts";
import { Stage } from "../../stage.ts";
import type { Scenario, Trace } from "../../trace/trace.ts";
import { client, learner } from "./addresses.ts";
import { Script } from "./journal.ts";
import { answersOf, LearnedValues, snapshotShown } from "./learned.ts";
import { learnerCast } from "./replica.ts";

export interface DerechoSettings {
  readonly nodes?: number;
  readonly clients?: number;
}

/**
 * The proportions are the usual ones, but in units of a message's delay. Heartbeats are rare, so that the diagram stays
 * readable.
 */
const usual: derecho.Timing = { heartbeatTicks: 20, electionTicks: 50, retryTicks: 12, catchUpTicks: 4 };

export class DerechoPlay {
  readonly stage: Stage<derecho.Message, derecho.Entry, derecho.Delivery>;
  readonly nodes: readonly number[];
  readonly #script = new Script();
  readonly #sessions = new Map<number, number>();
  readonly #sequences = new Map<number, number>();
  readonly #learned = new LearnedValues();

  constructor(count = 3) {
    const configuration = derecho.configurationOf(count, { timing: usual });
    this.nodes = configuration.nodes;
    const { layout, asEntry, slotOf } = derecho;
    this.stage = new Stage({ layout, asEntry, slotOf, showBytes: this.#script.show });
    for (const node of this.nodes) {
      this.stage.add(
        learner(node),
        learnerCast<derecho.Message, derecho.Entry>({
          newLearner: () => new derecho.Member(configuration, node, seededRandom(node)),
          node,
          snapshotBytes: Infinity,
          send: (to, message) => this.stage.post(learner(node), to, message),
          later: (job) => this.stage.at(this.stage.now, job),
          applied: ({ slot, value }) => this.#learned.learn(node, slot, this.#script.show("value", value)),
          installed: (slot) => this.#learned.learn(node, slot, snapshotShown),
        }),
      );
    }
  }

  /** Before the scenario begins, each client opens its session with the member of the same number. */
  prologue(clients: number): void {
    this.stage.run(2);
    for (let number = 1; number <= clients; number++) {
      this.#send(number, this.#script.open(client(number), number));
      this.stage.run(this.stage.now + 6);
    }
    // Just after a heartbeat, so that the play begins in quiet.
    const { heartbeatTicks } = usual;
    this.stage.run((Math.floor(this.stage.now / heartbeatTicks) + 1) * heartbeatTicks + 4);
    for (const { to, message } of this.stage.received) {
      const session = message.kind === "Response" ? this.#script.sessionOf(message.reply) : undefined;
      if (session !== undefined) this.#sessions.set(to, session);
    }
    this.#learned.raiseCurtain();
    this.stage.raiseCurtain();
  }

  /** A client sends a line for the journal to a member; by default to the one with its own number. */
  request(number: number, text: string, at = number): void {
    const session = this.#sessions.get(client(number));
    if (session === undefined) throw new Error(`client ${number} has no session`);
    const sequence = (this.#sequences.get(number) ?? 0) + 1;
    this.#sequences.set(number, sequence);
    this.#send(number, this.#script.line(client(number), at, session, sequence, text), at);
  }

  /** Runs until a condition is true for a member. */
  await(node: number, what: string, isSo: (status: RoleStatus) => boolean): void {
    const end = this.stage.now + 20 * usual.electionTicks;
    while (!isSo(this.stage.role(learner(node)).status())) {
      if (this.stage.now >= end) throw new Error(`the scenario has waited in vain, for ${end} units, until ${what}`);
      this.stage.run(this.stage.now);
    }
    this.stage.note(what);
  }

  traceOf(name: string, summary: string): Trace {
    const { messages, notes, received } = this.stage;
    const { chosen, learned } = this.#learned;
    const outcome = { summary, chosen, learned, answered: answersOf(received, this.#script) };
    return { protocol: "derecho", scenario: name, messages, notes, outcome };
  }

  #send(number: number, command: Uint8Array, at = number): void {
    this.stage.post(client(number), learner(at), { kind: "Request", sequence: this.stage.now, command });
  }
}

/** A scenario that begins in the first view, when the clients have sessions. */
export function derechoScenario(
  name: string,
  title: string,
  { nodes, clients = 1 }: DerechoSettings,
  play: (play: DerechoPlay) => string,
): Scenario {
  const run = (): Trace => {
    const cast = new DerechoPlay(nodes);
    cast.prologue(clients);
    return cast.traceOf(name, play(cast));
  };
  return { protocol: "derecho", name, title, run };
}
