import { setImmediate as settled } from "node:timers/promises";
import { expect, test } from "vitest";
import { answerInOrder } from "../src/server/in-order.ts";
import { requestsOf } from "../src/server/requests.ts";

function serve(send: (answer: number) => Promise<void> | undefined) {
  const running: PromiseWithResolvers<number>[] = [];
  async function* requests() {
    yield* [0, 1, 2, 3, 4];
  }
  const handle = (request: number) => (running[request] = Promise.withResolvers()).promise;
  return { running, served: answerInOrder(requestsOf(requests()), handle, send, 3) };
}

test("a limited number of requests run together, and their answers keep the order", async () => {
  const sent: number[] = [];
  const { running, served } = serve((answer) => void sent.push(answer));
  await settled();
  for (const request of [2, 1]) running[request]?.resolve(request);
  await settled();
  expect([running.length, sent]).toEqual([3, []]);
  running[0]?.resolve(0);
  await settled();
  for (const request of [4, 3]) running[request]?.resolve(request);
  await served;
  expect(sent).toEqual([0, 1, 2, 3, 4]);
});

test("no requests are read while the client reads no answers", async () => {
  const { running } = serve(() => new Promise(() => undefined));
  await settled();
  for (const each of running) each.resolve(0);
  await settled();
  expect(running).toHaveLength(3);
});

test("a failure ends the stream after the answers before it", async () => {
  const sent: number[] = [];
  const { running, served } = serve((answer) => void sent.push(answer));
  await settled();
  running[2]?.resolve(2);
  running[1]?.reject(new Error("no quorum"));
  await settled();
  running[0]?.resolve(0);
  await expect(served).rejects.toThrow("no quorum");
  expect(sent).toEqual([0]);
});

test("so does a request that cannot be read", async () => {
  async function* requests() {
    yield* [0, 1];
    throw new Error("malformed");
  }
  const sent: number[] = [];
  const served = answerInOrder(
    requestsOf(requests()),
    (request) => settled(request),
    (answer) => void sent.push(answer),
    3,
  );
  await expect(served).rejects.toThrow("malformed");
  expect(sent).toEqual([0, 1]);
});
