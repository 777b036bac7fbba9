import { Timeout } from "@synod/calls/internal";
import { addressOf } from "@synod/protocol";
import { layout, messagesOf, type PlainMessage } from "@synod/protocol/internal/derecho";
import { expect, test } from "vitest";
import { MulticastClient } from "../src/index.ts";
import { answerTo, failureOf } from "./client-time.ts";
import { textOf } from "./scripted-member.ts";
import { scriptedNodes } from "./scripted-nodes.ts";

test("a client sends messages from an iterator, and knows whether its member runs", async () => {
  const member = addressOf("learner", 1);
  const sent: string[] = [];
  const { client } = scriptedNodes<PlainMessage, MulticastClient>(
    {
      layout,
      addresses: [member],
      take(_to, message, answer) {
        if (message.kind !== "Publish") return;
        sent.push(...messagesOf(message.value).map(textOf));
        answer({ kind: "Published", sequence: message.sequence });
      },
    },
    (place) => new MulticastClient({ node: 1, nodes: [1], ...place }),
  );
  using _ = client;
  // Callers without type checks do this.
  await answerTo(client.send(new Set(["a", "b"]).values() as never));
  const signal = new AbortController() as never;
  await expect(client.send("refused", { signal })).rejects.toThrow("signal: expected an AbortSignal");
  await expect(client.sendAll(["refused"], { signal })).rejects.toThrow("signal: expected an AbortSignal");
  await expect(client.messages({ signal }).next()).rejects.toThrow("signal: expected an AbortSignal");
  await expect(client.send(5 as never)).rejects.toThrow("message: expected a string or a Uint8Array, got Number");
  await expect(client.sendAll((async function* () {})() as never)).rejects.toThrow("synchronous iterable");
  await answerTo(client.send("c"));
  expect(sent).toEqual(["a", "b", "c"]);
  client.disconnect(member);
  const failure = await failureOf(client.send("b", { deadlineMs: 50 }));
  expect(failure).toBeInstanceOf(Timeout);
  expect(String(failure)).toContain("node 1 is down, or cannot be reached, and nothing was sent");
});
