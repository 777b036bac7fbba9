import { expect, onTestFinished, test, vi } from "vitest";
import { WatchRequest, WatchResponse } from "../src/messages/watch.ts";
import { encodeFrame } from "../src/protobuf/encode.ts";
import { messagesOf, RawClient } from "./raw-client.ts";
import { startSynod } from "./synod-server.ts";

test("many watches that are behind read from the store 32 at a time, and all get their change", async () => {
  await using server = await startSynod();
  await server.store.put("key", "value");
  const changes = server.store.changes.bind(server.store);
  const opened = Promise.withResolvers<void>();
  const reads = vi.spyOn(server.store, "changes").mockImplementation((options) => {
    const all = changes(options);
    const iterate = all[Symbol.asyncIterator].bind(all);
    return Object.assign(all, {
      async *[Symbol.asyncIterator]() {
        await opened.promise;
        yield* iterate();
      },
    });
  });
  const client = new RawClient(server.port);
  onTestFinished(() => client.close());
  const stream = client.open("/etcdserverpb.Watch/Watch");
  const create_request = { key: Buffer.from("key"), start_revision: 1 };
  for (let count = 0; count < 600; count++) stream.write(encodeFrame(WatchRequest, { create_request }));
  let [created, events] = [0, 0];
  for await (const answer of messagesOf(stream, WatchResponse)) {
    if (answer.created && ++created === 600) {
      expect(reads).toHaveBeenCalledTimes(32);
      opened.resolve();
    }
    if ((events += answer.events.length) === 600) break;
  }
  expect([created, events]).toEqual([600, 600]);
});
