import * as Effect from "effect/Effect";
import * as Layer from "effect/Layer";
import * as Stream from "effect/Stream";
import { expect, test } from "vitest";
import { Multicast, multicastLayer } from "../src/effect.ts";
import { Cluster, ClusterService } from "../src/index.ts";
import { newFolder } from "./folders.ts";
import { patient } from "./load.ts";

test("a reader gets no more messages after its signal has fired, or its client has closed", async () => {
  await using cluster = await Cluster.start({ protocol: "derecho", nodes: 1, placement: "cluster" });
  const member = cluster.multicast(1);
  const stopping = new AbortController();
  const got = [] as string[];
  await member.send(["a", "b"], patient);
  for await (const message of member.messages({ signal: stopping.signal })) stopping.abort(got.push(message));
  for await (const message of member.messages()) if (got.push(message)) member.close();
  expect(got).toEqual(["a", "a"]);
});

test("a cluster without a leader continues when a member is killed, takes it back, and starts again as a whole", async () => {
  const data = newFolder();
  {
    await using cluster = await Cluster.start({ protocol: "derecho", data });
    const client = cluster.client();
    await client.put("a", "1", patient);
    await cluster.kill(1);
    expect(await client.append("a", "2", patient)).toBe(2);
    await cluster.restart(1);
    await expect
      .poll(async () => (await cluster.status()).roles.map(({ report }) => report?.status.state))
      .toEqual(["member", "member", "member"]);
    expect(await client.append("a", "3", patient)).toBe(3);
  }
  await using again = await Cluster.start({ protocol: "derecho", data });
  expect(await again.client().get("a", patient)).toBe("123");

  const members = [1, 2, 3].map((node) => again.multicast(node));
  const seen = members.map(async (member) => {
    const messages: string[] = [];
    for await (const message of member.messages()) if (messages.push(message) === 4) break;
    return messages;
  });
  await Promise.all(members.map((member, index) => member.send(String(index), patient)));
  await members[0]?.send([], patient);
  await members[0]?.send("last", patient);
  const [first = [], ...others] = await Promise.all(seen);
  expect(others).toEqual([first, first]);
  expect(first.toSorted()).toEqual(["0", "1", "2", "last"]);
  expect(() => again.multicast(4)).toThrow("no node 4");

  const program = Effect.gen(function* () {
    const member = yield* Multicast;
    yield* member.sendAll(["by", "effect"]);
    yield* member.sendEach(1, 1, (view, at) => view.setUint8(at, 0x21));
    const all = yield* member.messages.pipe(Stream.take(7), Stream.runCollect);
    const batches = member.batches().pipe(Stream.take(1), Stream.runCollect);
    const next = (yield* batches)[0]?.next;
    yield* member.send("later");
    const later = yield* member.messagesFrom(next ?? 0).pipe(Stream.take(1), Stream.runCollect);
    const [first] = yield* member.messageBytes.pipe(Stream.take(1), Stream.runCollect);
    expect(Buffer.from(first ?? []).toString()).toBe(all[0]);
    return [...all, ...later];
  });
  const live = multicastLayer(2).pipe(Layer.provide(Layer.succeed(ClusterService, again)));
  expect(await Effect.runPromise(program.pipe(Effect.provide(live)))).toEqual([...first, "by", "effect", "!", "later"]);
});
