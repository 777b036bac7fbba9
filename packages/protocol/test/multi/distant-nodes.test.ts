/** Three nodes whose messages to each other take longer than the timeouts of the roles. */
import { describe, expect, test } from "vitest";
import { nodeOf, roleOf } from "../../src/index.ts";
import { configurationOf, Proposer } from "../../src/multi/index.ts";
import { Script } from "./script.ts";
import { value } from "./stage.ts";

const configuration = configurationOf(3);

/** Each message between two nodes takes `delayTicks`. Those within a node arrive at once. */
class DistantNodes extends Script {
  readonly #delayTicks: number;
  readonly #dueTicks = new WeakMap<object, number>();
  #now = 0;

  constructor(delayTicks: number) {
    super(configuration, (node) => new Proposer(configuration, node, () => 0.3 * node));
    this.#delayTicks = delayTicks;
  }

  get leaders(): readonly number[] {
    const running = this.addresses.filter((address) => roleOf(address) === "proposer").map(nodeOf);
    return running.filter((node) => this.status("proposer", node).state === "leading");
  }

  override run(): void {
    super.run((sent) => {
      if (!this.#dueTicks.has(sent)) this.#dueTicks.set(sent, this.#now + this.#delayTicks);
      return nodeOf(sent.from) === nodeOf(sent.to) || this.#now >= Number(this.#dueTicks.get(sent));
    });
  }

  override ticks(count: number): void {
    for (const end = this.#now + count; this.#now < end; this.#now++) super.ticks(1);
  }

  /** Waits for a leader, which must then stay. */
  elected(): number {
    this.ticks(30 * this.#delayTicks);
    const [leader = 0] = this.leaders;
    const { ballot } = this.status("proposer", leader);
    this.ticks(10 * this.#delayTicks);
    expect(this.status("proposer", leader)).toMatchObject({ state: "leading", ballot });
    return leader;
  }
}

describe.each([10, 15, 30])("with %i ticks between the nodes", (delayTicks) => {
  test("a leader is elected, and another one after its failure", () => {
    const nodes = new DistantNodes(delayTicks);
    const first = nodes.elected();
    nodes.kill(first);
    expect(nodes.elected()).not.toBe(first);
  });

  test("a leader with a value in flight hands over", () => {
    const nodes = new DistantNodes(delayTicks);
    const first = nodes.elected();
    const node = 1 + (first % 3);
    nodes.tell("proposer", first, { kind: "Request", sequence: 1, command: value("a") });
    nodes.tell("proposer", first, { kind: "Transfer", sequence: 2, node });
    expect(nodes.elected()).toBe(node);
    expect(nodes.answers.filter(({ kind }) => kind === "ChangeRefused")).toEqual([]);
  });

  test("a member is removed", () => {
    const nodes = new DistantNodes(delayTicks);
    const leader = nodes.elected();
    nodes.tell("proposer", leader, { kind: "Reconfigure", sequence: 1, add: 0, remove: 1 + (leader % 3) });
    nodes.ticks(30 * delayTicks);
    expect(nodes.answers).toMatchObject([{ kind: "Reconfigured" }]);
  });
});
