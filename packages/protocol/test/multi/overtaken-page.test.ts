/** An acceptor fetches large pages of the log while its own learner writes a snapshot. */
import { expect, test } from "vitest";
import { addressOf, limits, timing } from "../../src/index.ts";
import { AcceptorLog } from "../../src/replication/acceptor-log.ts";
import { LogKeeper } from "../../src/replication/log-keeper.ts";

const source = addressOf("acceptor", 1);

test.each([
  ["asks again soon if the snapshot overtakes its log", 50, [{ to: source, message: { kind: "CatchUp", from: 51 } }]],
  ["keeps waiting for the next page otherwise", 1, []],
])("an acceptor %s", (_name, slot, expected) => {
  const keeping = { nodes: [1], sources: [1], timing, limits, outlivesLosses: () => true };
  const keeper = new LogKeeper(keeping, 2, new AcceptorLog(limits));
  const out = { send: [], persist: [], trimThrough: 0 };
  const values = [{ value: new Uint8Array(limits.valueBytes) }];
  keeper.repair(source, { kind: "Chosen", from: 1, values, trimmedThrough: 0 }, out);
  keeper.trim(addressOf("learner", 2), { kind: "Trim", slot }, out);
  for (let tick = 0; tick <= timing.retryTicks; tick++) keeper.tick(100, out);
  expect(out.send).toEqual(expected);
});
