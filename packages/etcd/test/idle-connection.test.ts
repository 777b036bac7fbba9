import { once } from "node:events";
import { get, type IncomingMessage } from "node:http";
import { expect, onTestFinished, test } from "vitest";
import { Listener } from "../src/server/listener.ts";

test("an idle connection of HTTP/1.1 has no time limit, so that it cannot close during the next request", async () => {
  const limit = Promise.withResolvers<number | undefined>();
  const listener = await Listener.open({
    host: "127.0.0.1",
    port: 0,
    onStream: () => undefined,
    // Node sets the limit when the answer is complete.
    onRequest: ({ socket }, response) => response.once("close", () => limit.resolve(socket.timeout)).end(),
  });
  onTestFinished(() => listener.close());
  const [answer] = (await once(get(`http://127.0.0.1:${listener.port}/`), "response")) as [IncomingMessage];
  answer.resume();
  expect(await limit.promise).toBe(0);
  expect(answer.headers.connection).toBe("keep-alive");
  expect(answer.headers["keep-alive"]).toBeUndefined();
});
