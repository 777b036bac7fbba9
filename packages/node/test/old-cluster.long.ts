/** The only member of a cluster of `synod etcd`, beside peers that play members of the cluster from before its wipe. */
import { freePorts, showPlace, type Place } from "@synod/transports/internal/network";
import { expect, onTestFinished, test, vi } from "vitest";
import { Peer } from "../src/internal.ts";
import { askAll, listenForPeers } from "../src/peers/questions.ts";
import { newFolder } from "./folders.ts";
import { soon } from "./patience.ts";

const anyPort = { host: "127.0.0.1", port: 0 };
const founders = [{ name: "a", token: "before the wipe" }];
const view = { membership: 2, members: [1, 2, 3], highest: 3, met: [], lacksLeader: false, majority: "new" as const };

async function freePlace() {
  const [port = 0] = await freePorts(1);
  return { ...anyPort, port };
}

/** Calls the member for half a second, which is enough for several of its rounds. */
async function callAsOldMember(member: Place, question: object = {}, answer: object = {}) {
  const place = await freePlace();
  const caller = { address: showPlace(place), founders, view };
  const call = async () => {
    const [asked] = await askAll([member], undefined, () => ({
      isSettled: true,
      caller,
      memberName: "a",
      ...question,
    }));
    return asked?.answer;
  };
  const { name, token } = Object(await call());
  const state = { ...caller, name: "b", token: "t", instance: "1", node: 2, listed: [{ name, token }], ...answer };
  const listener = await listenForPeers(place, undefined, async () => state);
  onTestFinished(() => listener.close());
  let calls = 0;
  await vi.waitUntil(() => call().then(() => ++calls === 10), { ...soon, interval: 50 });
  return caller.address;
}

test("it stops serving for good when its old cluster calls, and for no other call", async () => {
  const own = await freePlace();
  const etcd = await freePlace();
  const post = async (route: string, body: object = {}, authorization = "") => {
    const request = { method: "POST", body: JSON.stringify(body), headers: authorization ? { authorization } : {} };
    return Object(await (await fetch(`http://${showPlace(etcd)}/v3/${route}`, request)).json());
  };
  const notices: string[] = [];
  const settings = { protocol: "multi", tls: "plain", observe: anyPort, clients: { tokens: [] } } as const;
  const config = { ...settings, data: newFolder(), name: "a", listen: own, advertise: own, peers: [own], etcd };
  const peerUrls = [`http://${showPlace(own)}`];
  const announced = { listed: new Map([["a", peerUrls]]), peerUrls, clientUrls: [], clusterToken: "one" };
  const start = async () => {
    notices.length = 0;
    const peer = await Peer.start(config, { announced, onNotice: (notice) => notices.push(notice) });
    onTestFinished(() => peer.close());
    return peer;
  };
  const peer = await start();
  await peer.connection();

  await callAsOldMember(own, { memberName: undefined });
  await callAsOldMember(own, { memberName: "another" });
  await callAsOldMember(own, { clusterToken: "two" });
  await callAsOldMember(own, {}, { listed: [] });
  await callAsOldMember(own, {}, { view: { ...view, lacksLeader: true } });
  const root = { name: "root", password: "made up" };
  await post("auth/user/add", root);
  await post("auth/role/add", { name: "root" });
  await post("auth/user/grant", { user: "root", role: "root" });
  await post("auth/enable");
  const { token } = await post("auth/authenticate", root);
  await callAsOldMember(own);
  expect(await post("auth/disable", {}, token)).toHaveProperty("header");

  const reason = `is a member of the one at ${await callAsOldMember(own)}, so it does not serve`;
  const requireStopped = async () => {
    await vi.waitFor(() => expect(notices.join()).toContain(reason), soon);
    await expect(post("kv/put", { key: "YQ==" })).rejects.toThrow("fetch failed");
  };
  await requireStopped();
  await peer.close();
  await start();
  await requireStopped();
});
