import { expect, onTestFinished, test } from "vitest";
import { wireVersions, type NetworkTransport } from "@synod/transports/internal/network";
import { loopback, newNetworkEnd, until } from "./network-harness.ts";
import { OtherRelease, said } from "./other-release.ts";

const own = 9;
const other = 17;

interface Versions {
  readonly oldest: number;
  readonly newest: number;
}

/** The recorded greeting of a node, with other versions and an unknown field. */
function helloOf(synod: Versions): string {
  return JSON.stringify({ ...JSON.parse(said("node-hello.txt")), synod, later: { compression: "zstd" } });
}

function newEnd(): { readonly end: NetworkTransport; readonly refused: Error[]; readonly frames: string[] } {
  const refused: Error[] = [];
  const frames: string[] = [];
  const end = newNetworkEnd(own, { events: { refused: (_place, why) => refused.push(why) } });
  end.receive((frame, from) => frames.push(`${from} ${Buffer.from(frame).toString("hex")}`));
  onTestFinished(() => end.close());
  return { end, refused, frames };
}

async function exchangeFrames(end: NetworkTransport, frames: readonly string[], node: OtherRelease): Promise<void> {
  node.says(Buffer.from("d501", "hex"));
  await until(() => frames.length > 0);
  expect(frames).toEqual([`${other} d501`]);
  end.send(other, Uint8Array.of(0xd5, 2));
  expect([...(await node.hears())]).toEqual([0xd5, 2]);
}

test.each([
  ["the first release", said("node-hello.txt")],
  ["one that speaks older versions as well", helloOf({ oldest: 0, newest: wireVersions.newest })],
  ["one that speaks newer versions as well", helloOf({ oldest: wireVersions.newest, newest: 9 })],
])("a node of %s calls, and both use the newest version that they share", async (_, hello) => {
  const { end, frames } = newEnd();
  const node = await OtherRelease.dials(await end.listen(loopback));
  node.says(hello);
  expect(JSON.parse((await node.hears()).toString())).toMatchObject({ synod: wireVersions.newest, endpoint: own });
  await exchangeFrames(end, frames, node);
});

test("a node of the first release is called, and answers correctly", async () => {
  const { end, frames } = newEnd();
  const { place, met } = await OtherRelease.listens();
  end.dial(place);
  const node = await met;
  expect(JSON.parse((await node.hears()).toString())).toMatchObject({ synod: wireVersions, endpoint: own });
  node.says(said("node-welcome.txt"));
  await until(() => end.connected.has(other));
  await exchangeFrames(end, frames, node);
});

test.each([
  { oldest: wireVersions.newest + 1, newest: 9 },
  { oldest: 0, newest: wireVersions.oldest - 1 },
])("a node that supports only versions $oldest to $newest is refused with the reason", async (synod) => {
  const { end, refused } = newEnd();
  const node = await OtherRelease.dials(await end.listen(loopback));
  node.says(helloOf(synod));
  const here = `versions ${wireVersions.oldest} to ${wireVersions.newest} of the wire format`;
  const why = `this end supports ${here}, the other end ${synod.oldest} to ${synod.newest}: upgrade the older of the two`;
  expect(JSON.parse((await node.hears()).toString())).toEqual({ refused: why });
  expect(refused).toMatchObject([{ message: why, reason: "version" }]);
  expect(end.connected.size).toBe(0);
});

test("a called node that chooses a version that was not offered is refused", async () => {
  const { end, refused } = newEnd();
  const { place, met } = await OtherRelease.listens();
  end.dial(place);
  const node = await met;
  await node.hears();
  node.says(JSON.stringify({ ...JSON.parse(said("node-welcome.txt")), synod: wireVersions.newest + 1 }));
  await until(() => refused.length > 0);
  expect(refused).toMatchObject([{ reason: "version" }]);
  expect(end.connected.size).toBe(0);
});
