import { expect, test } from "vitest";
import { Progress } from "../../src/network/progress.ts";

test("a leader that steps down does not name itself as a lost leader", () => {
  const lines: string[] = [];
  const progress = new Progress(3, (line) => lines.push(line));
  for (const leader of [3, 0]) progress.look({ leader, ballot: 3 }, {});
  expect(lines).toEqual(["node 3 leads in ballot 3", "node 3 no longer leads"]);
});

test("a node has caught up only when it has the slots that it knew of a second ago", () => {
  const lines: string[] = [];
  const progress = new Progress(3, (line) => lines.push(line));
  progress.look({}, { delivered: 300, known: 1500 });
  progress.look({}, { delivered: 1200, known: 1600 });
  progress.look({}, { delivered: 1650, known: 1700 });
  expect(lines).toEqual(["node 3 is catching up: it has 300 of 1500 slots", "node 3 has caught up to slot 1650"]);
});
