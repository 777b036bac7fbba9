/** Go's client ends all watches of a stream for good at `ResourceExhausted`, and resumes them at `Unavailable`. */
import { limits } from "@synod/protocol";
import { expect, onTestFinished, test, vi } from "vitest";
import { codes } from "../src/errors.ts";
import { WatchRequest, WatchResponse } from "../src/messages/watch.ts";
import { encodeFrame } from "../src/protobuf/encode.ts";
import { answerOf, messagesOf, RawClient } from "./raw-client.ts";
import { startSynod, type SynodServer } from "./synod-server.ts";
import { Store } from "../src/store.ts";

const create = encodeFrame(WatchRequest, { create_request: { key: Buffer.from("a") } });

function openWatches({ port }: SynodServer) {
  const client = new RawClient(port);
  onTestFinished(() => client.close());
  return client.open("/etcdserverpb.Watch/Watch");
}

/** Lets other calls fill the queue of the store just before its next read. Resolves when they have ended. */
function overloadNextRead({ store }: SynodServer): Promise<unknown> {
  return new Promise((resolve) => {
    const spy = vi.spyOn(Store.prototype, "status").mockImplementation(function (this: Store, ...asked) {
      spy.mockRestore();
      resolve(Promise.allSettled(Array.from({ length: limits.clientCommands }, () => store.get("other"))));
      return this.status(...asked);
    });
  });
}

test("a node that is too busy to create a watch lets the client resume its stream", async () => {
  await using server = await startSynod();
  const stream = openWatches(server);
  const overloaded = overloadNextRead(server);
  stream.write(create);
  const { status, text } = await answerOf(stream);
  expect([Number(status), text]).toEqual([codes.unavailable, "etcdserver: request timed out"]);
  await overloaded;
});

test("a watch continues if the node is too busy to report progress", async () => {
  await using server = await startSynod();
  const stream = openWatches(server);
  const answers = messagesOf(stream, WatchResponse);
  stream.write(create);
  await answers.next();
  const overloaded = overloadNextRead(server);
  stream.write(encodeFrame(WatchRequest, { progress_request: {} }));
  await overloaded;
  await server.store.put("a", "1");
  expect((await answers.next()).value?.events).toHaveLength(1);
});
