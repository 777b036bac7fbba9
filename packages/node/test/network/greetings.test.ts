import { expect, test } from "vitest";
import { Greetings } from "../../src/network/greetings.ts";

test("a node that was down counts as back only when its connection has opened", () => {
  const greetings = new Greetings();
  greetings.greeted(2, { machines: ["old"] });
  greetings.setConnected(2, false);
  greetings.greeted(2, { machines: ["new"] });
  expect(greetings.others.get(2)).toEqual({ machines: ["new"], isDown: true });
  greetings.setConnected(2, true);
  expect(greetings.others.get(2)).toEqual({ machines: ["new"], isDown: false });
});
