import { connect } from "@synod/client";
import { freePorts } from "@synod/transports/network";
import { readFileSync, rmSync } from "node:fs";
import { expect, test } from "vitest";
import { EtcdMembers, eventually } from "./etcd-members.ts";

test("with logins on, a peer port without TLS serves only members and their owner", { timeout: 240_000 }, async () => {
  const members = new EtcdMembers();
  const places = (await freePorts(6)).map((port) => `127.0.0.1:${port}`);
  const peers = places.slice(0, 3);
  const clients = places.slice(3);
  const all = peers.map((peer, index) => `m${index}=http://${peer}`).join();
  const start = (index: number): void =>
    void members.start(`m${index}`, [
      ...[`--name=m${index}`, `--data-dir=${members.path(`m${index}`)}`, `--initial-cluster=${all}`],
      ...[`--listen-client-urls=http://${clients[index]}`, `--listen-peer-urls=http://${peers[index]}`],
      `--initial-advertise-peer-urls=http://${peers[index]}`,
    ]);
  const post = async (index: number, route: string, body: object, authorization = ""): Promise<unknown> => {
    const request = { method: "POST", body: JSON.stringify(body), headers: authorization ? { authorization } : {} };
    const answer = await fetch(`http://${clients[index]}/v3/${route}`, request);
    expect(answer.status).toBe(200);
    return answer.json();
  };
  const read = async (token?: string) => {
    await using cluster = await connect({ endpoints: peers, tls: "plain", token, deadlineMs: 1000 });
    return await cluster.client().get("a");
  };
  const root = { name: "root", password: "a password" };
  for (const index of [0, 1, 2]) start(index);
  await eventually(() => post(0, "kv/put", { key: btoa("a"), value: btoa("1") }));
  expect(await eventually(read)).toBe("1");

  await post(0, "auth/user/add", root);
  await post(0, "auth/role/add", { name: "root" });
  await post(0, "auth/user/grant", { user: "root", role: "root" });
  await post(0, "auth/enable", {});
  await eventually(() => expect(read()).rejects.toThrow("the peer port serves only members"));

  // A member without a folder needs the peer ports of the others to join, and must not be a way in meanwhile.
  await members.stop("m2");
  rmSync(members.path("m2"), { recursive: true });
  start(2);
  const logIn = eventually(() => post(2, "auth/authenticate", root));
  await expect(read()).rejects.toThrow("the peer port serves only members");
  await post(2, "kv/put", { key: btoa("a"), value: btoa("2") }, Object(await logIn).token);
  await expect(read()).rejects.toThrow("the peer port serves only members");
  const { token } = JSON.parse(readFileSync(members.path("m2/peer.json"), "utf8"));
  expect(await eventually(() => read(token))).toBe("2");
});
