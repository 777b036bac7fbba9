/** Transfers and redirects while only some links work. */
import { expect, test } from "vitest";
import { nodeOf } from "../../src/index.ts";
import { configurationOf, Proposer } from "../../src/multi/index.ts";
import { Script } from "./script.ts";
import { value } from "./stage.ts";

/** Node 1 leads. */
function scriptOf(count: number): Script {
  const configuration = configurationOf(count, { isThrifty: true });
  const script = new Script(configuration, (node) => new Proposer(configuration, node, () => 0.15 * node));
  script.ticks(80);
  expect(leads(script, 1)).toBe(true);
  return script;
}

const leads = (script: Script, node: number): boolean => script.status("proposer", node).state === "leading";

/** Only nodes of the same group reach each other. */
function connect(script: Script, ...groups: readonly (readonly number[])[]): void {
  script.loses = ({ from, to }) => {
    const one = nodeOf(from);
    const other = nodeOf(to);
    return one !== 9 && one !== other && !groups.some((group) => group.includes(one) && group.includes(other));
  };
}

test.each([5, 10, 15])("a replaced leader does not confirm a transfer to itself, cut after %i ticks", (ticks) => {
  const script = scriptOf(3);
  script.ticks(ticks);
  connect(script, [2, 3]);
  for (let left = 100; left > 0 && !leads(script, 2); left--) script.ticks(1);
  expect([leads(script, 1), leads(script, 2)]).toEqual([true, true]);
  script.tell("proposer", 1, { kind: "Transfer", sequence: 7, node: 1 });
  script.ticks(100);
  expect(script.answers).toMatchObject([{ kind: "NoQuorum", sequence: 7 }]);
});

test("redirects name the leader even if the only acceptor in reach has missed its election", () => {
  const script = scriptOf(5);
  connect(script, [1, 2, 4, 5]);
  script.tell("proposer", 1, { kind: "Transfer", sequence: 7, node: 4 });
  script.ticks(100);
  connect(script, [1, 2, 3, 4, 5]);
  script.ticks(100);
  connect(script, [1, 2, 3], [3, 4, 5]);
  script.ticks(1000);
  expect(leads(script, 4)).toBe(true);
  for (const node of [1, 2]) script.tell("proposer", node, { kind: "Request", sequence: 1, command: value("a") });
  expect(script.answers.slice(-2)).toMatchObject([{ leader: 4 }, { leader: 4 }]);
});
