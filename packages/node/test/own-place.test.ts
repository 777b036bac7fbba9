import { hostname } from "node:os";
import { expect, test } from "vitest";
import type { PeerConfig } from "../src/config/node-config.ts";
import { ownPlaceOf } from "../src/peers/own-place.ts";
import type { Asked } from "../src/peers/questions.ts";

const peers = ["a.test", "b.test", "c.test"].map((host) => ({ host, port: 4400 }));

test.each([
  ["its entry, whose old address is silent", undefined, "it does not answer", "b.test"],
  ["its entry, whose addresses both lead to it", 3, { instance: "own" }, "b.test"],
  ["its host, if another peer has the same entry", 3, { instance: "other" }, hostname().toLowerCase()],
  ["its host, if there are more peers than entries", 4, "it does not answer", hostname().toLowerCase()],
])("a peer whose entry has two addresses is named after %s", (_, size, second, name) => {
  const round = [{ instance: "own" }, second].map((answer, index) => ({
    entry: peers[1],
    place: { host: `10.0.0.${index + 1}`, port: 4400 },
    answer,
  }));
  expect(ownPlaceOf({ peers, size } as unknown as PeerConfig, { token: "new" }, "own", round as Asked[])).toEqual({
    name,
    address: { host: "10.0.0.1", port: 4400 },
  });
});

test.each([
  [["127.0.1.1", "10.0.0.1"], "10.0.0.1"],
  [["::1", "127.0.0.1", "fd00::1"], "fd00::1"],
  [["127.0.0.1", "::1"], "127.0.0.1"],
])("a peer whose name has the addresses %j gives the others %s", (hosts, expected) => {
  const round = hosts.map((host) => ({ entry: peers[0], place: { host, port: 4400 }, answer: { instance: "own" } }));
  const own = ownPlaceOf({ peers } as unknown as PeerConfig, { token: "new" }, "own", round as Asked[]);
  expect(own).toEqual({ name: "a.test", address: { host: expected, port: 4400 } });
});

/** The name of the peer at a.test. The others answer with these names; undefined stands for no answer. */
function nameBeside(names: readonly (string | undefined)[], record = {}, isLost = false, config = {}) {
  const round = ["", ...names].map((name, index) => ({
    ...{ entry: peers[index], place: peers[index] },
    answer: name === undefined ? "it does not answer" : { name, instance: index === 0 ? "own" : `other ${index}` },
  }));
  const all = { peers, ...config } as unknown as PeerConfig;
  return ownPlaceOf(all, { token: "t", ...record }, "own", round as Asked[], isLost)?.name;
}

test("a wiped peer takes the name that is left after peers have exchanged their addresses", () => {
  expect(nameBeside(["a.test", "c.test"])).toBe("b.test");
  expect(nameBeside(["c.test", "a.test"])).toBe("b.test");
  expect(nameBeside(["a.test", "b.test"])).toBe("c.test");
  expect(nameBeside(["b.test", "c.test"])).toBe("a.test");
});

test("a peer whose name another one has gives it up only when its node is lost", () => {
  const record = { name: "b.test", node: 2 };
  expect(nameBeside(["b.test", "c.test"], record)).toBe("b.test");
  expect(nameBeside(["b.test", "c.test"], record, true)).toBe("a.test");
  expect(nameBeside(["a.test", "c.test"], record, true)).toBe("b.test");
});

test("a peer takes no other name if its own was given, or the name of a listed peer is unknown", () => {
  expect(nameBeside(["a.test", "c.test"], {}, false, { name: "a.test" })).toBe("a.test");
  expect(nameBeside(["a.test", undefined])).toBe("a.test");
  expect(nameBeside(["a.test", ""])).toBe("a.test");
});

test.each([
  ["the announced one, if the setting leads elsewhere", "old", ["listed"], "listed"],
  ["the announced one, if the setting leads to it only on this host", "localhost", ["localhost", "listed"], "listed"],
  ["the setting, which may have been announced meanwhile", "new", ["new", "listed"], "new"],
  ["the setting, if no announced address leads to it", "new", [], "new"],
])("the address of a member with data is %s", (_, setting, own, host) => {
  const round = [setting, "listed", "other"].map((each) => ({
    ...{ entry: { host: each, port: 2380 }, place: { host: each, port: 2380 } },
    answer: { name: each, instance: (own as string[]).includes(each) ? "own" : each },
  }));
  const config = { name: "a", peers, advertise: { host: setting, port: 2380 } } as unknown as PeerConfig;
  const record = { token: "t", memberAddresses: ["other:2380", "listed:2380"] };
  expect(ownPlaceOf(config, record, "own", round as Asked[])?.address.host).toBe(host);
});
