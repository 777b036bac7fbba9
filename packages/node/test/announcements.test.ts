import { parsePlace, showPlace } from "@synod/transports/internal/network";
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { Announcements } from "../src/peers/announcements.ts";
import { PeerFolder } from "../src/peers/peer-folder.ts";

const peerWith = (record: object, clusterToken?: string) =>
  new Announcements({ listed: new Map(), peerUrls: [], clientUrls: [], clusterToken }, { record } as PeerFolder);
const hasData = { founders: [], memberAddresses: ["a:2380", "b:2380"] };

test.each([
  ["an empty peer at a member's address follows a call", "B:2380", "one", peerWith({}, "one"), true],
  ["an empty peer without a token follows a call", "b:2380", "one", peerWith({}), true],
  ["an empty peer follows a call without a token", "b:2380", undefined, peerWith({}, "one"), true],
  ["an empty peer ignores a call with another token", "b:2380", "one", peerWith({}, "two"), false],
  ["an empty peer at a removed member's address ignores a call", "c:2380", "one", peerWith({}, "one"), false],
  ["a member follows a call, whatever its address and token", "c:2380", "one", peerWith(hasData, "two"), true],
])("%s", (_, address, callersToken, called, follows) => {
  called.hear(peerWith(hasData, callersToken).toTell(parsePlace(address), [parsePlace("moved:2380")]));
  expect(called.places([]).map(showPlace).includes("moved:2380")).toBe(follows);
});

test("addresses that cannot be stored give an error of the storage that names the file", () => {
  const path = mkdtempSync(join(tmpdir(), "synod-peer-"));
  onTestFinished(() => rmSync(path, { recursive: true }));
  const folder = new PeerFolder(path);
  mkdirSync(join(path, "peer.json.new"));
  expect(() => folder.keep(hasData)).toThrow(
    expect.objectContaining({ name: "StorageError", where: join(path, "peer.json") }),
  );
});
