import { NodeClock } from "@synod/actors/internal";
import { afterEach, expect, test, vi } from "vitest";
import { ClockAbstention } from "../../src/network/clock-abstention.ts";
import { ClockComparison } from "../../src/network/clock-comparison.ts";

const { now } = Date;
afterEach(() => vi.restoreAllMocks());

/** Connected nodes whose clocks are ahead by these hours; `undefined` for a member that is down. */
function nodesWith(hours: (number | undefined)[]) {
  let running = 0;
  vi.spyOn(Date, "now").mockImplementation(() => now() + 3_600_000 * hours[running]);
  const nodes = new Map();
  const notices = [];
  const texts = [];
  const at = (node, act) => {
    running = node;
    act(nodes.get(node).comparison);
  };
  const deliver = () => {
    for (const { from, to, said } of texts) at(to, (comparison) => comparison.hear(from, said));
    texts.length = 0;
  };
  const start = (node: number, seemsAlone = false) => {
    const clock = new NodeClock();
    const say = (to, said) => void texts.push({ from: node, to, said });
    const members = () => [...hours.keys()];
    const notice = (text) => notices.push(text);
    nodes.set(node, { clock, comparison: new ClockComparison({ node, clock, members, say, notice }) });
    at(node, (comparison) => comparison.decide());
    if (seemsAlone) clock.followOwnClock();
    for (const other of [...nodes.keys()].filter((each) => each !== node)) {
      at(node, (comparison) => comparison.opened(other));
      at(other, (comparison) => comparison.opened(node));
    }
    deliver();
  };
  for (const node of hours.keys()) if (hours[node] !== undefined) start(node);
  const pass = (seconds: number) => {
    for (let second = 0; second < seconds; second++) {
      for (const node of nodes.keys()) at(node, (comparison) => comparison.look(false));
      deliver();
    }
  };
  const hoursOf = (clock) => (clock.lacksTime() ? "none" : Math.round((clock.wallClock() - now()) / 3_600_000) + 0);
  const times = () => [...nodes.values()].map(({ clock }) => hoursOf(clock));
  const wrong = () => [...nodes.keys()].filter((node) => nodes.get(node).comparison.isWrong);
  return { nodes, notices, start, pass, times, wrong };
}

test.each([
  [[1, 0, 0], [0, 0, 0], [0]],
  [[0, 0, -1], [0, 0, 0], [2]],
  [
    [-1, 0, 1],
    [0, 0, 0],
    [0, 2],
  ],
  [
    [1, 0, 0, 0, 1],
    [0, 0, 0, 0, 0],
    [0, 4],
  ],
  [[0, 1], ["none", "none"], []],
  [[0, 1, undefined], ["none", "none"], []],
  [[0, undefined, undefined], ["none"], []],
  [[0, 0.01], [0, 0], [1]],
])("nodes that start with the clocks %j have the times %j", (hours, times, wrong) => {
  const cluster = nodesWith(hours);
  cluster.pass(3);
  expect(cluster.times()).toEqual(times);
  expect(cluster.wrong()).toEqual(wrong);
});

test.each([[[0, 0, 0]], [[0, 0]], [[0, 0, undefined]]])(
  "of %j, one that jumps keeps the time, also after a restart",
  (hours) => {
    const cluster = nodesWith(hours);
    for (const jump of [1, -1]) {
      hours[0] = jump;
      for (const act of [() => undefined, () => cluster.pass(3), () => cluster.start(0), () => cluster.pass(3)]) {
        act();
        expect(new Set(cluster.times())).toEqual(new Set([0]));
      }
      expect(cluster.wrong()).toEqual([0]);
    }
  },
);

test("a founder that restarts with a wrong clock, and has not read its members yet, takes the time of another node", () => {
  const hours = [0, 0];
  const cluster = nodesWith(hours);
  hours[0] = 1;
  cluster.start(0, true);
  expect(cluster.times()).toEqual([0, 0]);
});

test("clocks that jump together move the time without a warning", () => {
  const hours = [0, 0, 0];
  const cluster = nodesWith(hours);
  hours.fill(1);
  cluster.pass(4);
  expect(cluster.times()).toEqual([1, 1, 1]);
  expect(cluster.notices).toEqual([]);
});

test("a lone node follows its own clock, and an answer that is no time changes nothing", () => {
  const [lone] = nodesWith([0]).nodes.values();
  expect(lone.clock.offsetMs).toBeUndefined();
  expect(lone.clock.lacksTime()).toBe(false);
  const cluster = nodesWith([0, 0]);
  for (const clock of [null, "1", { askedAtMs: 0, clockMs: 1e300 }, { askedAtMs: 2 ** 47, clockMs: 1 }])
    cluster.nodes.get(0).comparison.hear(1, { clock });
  expect(cluster.times()).toEqual([0, 0]);
});

test("a node with a wrong clock stands for election only if the others elect nobody", () => {
  const abstention = new ClockAbstention();
  const dropped = [2, 0, 0, 0].map((leader) => (abstention.look(true, { leader }), abstention.drops("ProbeReply")));
  expect(dropped).toEqual([true, true, true, false]);
});
