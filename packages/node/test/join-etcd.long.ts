/** The instances of a service serve clients of etcd. */
import { freePorts } from "@synod/transports/network";
import { Etcd3 } from "etcd3";
import { expect, onTestFinished, test } from "vitest";
import { joinCluster } from "../src/join.ts";
import { newFolder } from "./folders.ts";

test("they serve as soon as they have joined, while another is down, and after a restart", async () => {
  const places = (await freePorts(6)).map((port) => `127.0.0.1:${port}`);
  const peers = places.slice(0, 3);
  const [first, second, third] = peers.map((listen, index) => {
    const data = newFolder();
    const hosts = places[3 + index] ?? "";
    const settings = { observe: "127.0.0.1:0", etcd: hosts, "etcd-tls": "plain" };
    return async () => {
      const secret = "the secret of this service";
      const cluster = await joinCluster({ peers, listen, secret, data, settings, onNotice: () => undefined });
      onTestFinished(() => cluster.close());
      expect((await fetch(`http://${hosts}/version`)).status).toBe(200);
      const etcd = new Etcd3({ hosts });
      onTestFinished(() => etcd.close());
      return { cluster, etcd, hosts };
    };
  });
  const [one, two, three] = await Promise.all([first(), second(), third()]);
  await expect.poll(() => one.etcd.put("colour").value("red").exec()).toBeDefined();
  await expect.poll(() => two.etcd.get("colour").string()).toBe("red");

  await one.cluster.close();
  await expect(fetch(`http://${one.hosts}/version`)).rejects.toThrow();
  await expect.poll(() => two.etcd.put("colour").value("blue").exec()).toBeDefined();
  await Promise.all([two.cluster.close(), three.cluster.close()]);

  // Without a majority, an instance joins all the same, and serves when the next one is back.
  const again = await first();
  await third();
  await expect.poll(() => again.etcd.get("colour").string()).toBe("blue");
});
