/** A gRPC stream ends at its deadline, even if its client does not cancel it. */
import { syncBuiltinESMExports } from "node:module";
import timers from "node:timers";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { whenAborted } from "../src/close-signal.ts";
import { flags, frameTypes, numbers } from "../src/http2/frames.ts";
import { serveGrpc } from "../src/server/grpc.ts";
import type { StreamMethod } from "../src/server/method.ts";
import { fedConnection, post, preface } from "./fed-connection.ts";
import { frame, settingsFrame } from "./frames.ts";

beforeEach(() => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  vi.spyOn(timers, "setTimeout").mockImplementation(setTimeout);
  vi.spyOn(timers, "clearTimeout").mockImplementation(clearTimeout);
  syncBuiltinESMExports();
});
afterEach(() => {
  vi.restoreAllMocks();
  vi.useRealTimers();
  syncBuiltinESMExports();
});

function watchWith(timeout: string) {
  const callBinary = vi.fn<StreamMethod["callBinary"]>((_requests, _send, { signal }) => whenAborted(signal));
  const method: StreamMethod = { kind: "stream", path: "/watch", routes: [], callBinary, callJson: async () => {} };
  const { feed, frames } = fedConnection((stream) => serveGrpc(new Map([[method.path, method]]), stream));
  const headers = post(method.path, `grpc-timeout ${timeout}`);
  feed(preface, settingsFrame([]), frame(frameTypes.headers, flags.endHeaders, 1, headers));
  return { feed, frames, signal: callBinary.mock.lastCall?.[2].signal };
}

test("a stream fails at its deadline, and its handler is stopped", async () => {
  const { frames, signal } = watchWith("2S");
  vi.advanceTimersByTime(1999);
  expect(signal?.aborted).toBe(false);
  vi.advanceTimersByTime(1);
  expect(signal?.aborted).toBe(true);
  const answer = (await frames()).find(({ type }) => type === frameTypes.headers);
  expect(answer?.content.toString()).toContain("context deadline exceeded");
});

test("a deadline that is too far for a timer does not end a stream early", () => {
  const { signal } = watchWith("99999999H");
  vi.runAllTimers();
  expect(signal?.aborted).toBe(false);
});

test("a cancelled stream leaves no timer", async () => {
  const { feed, frames } = watchWith("1H");
  feed(frame(frameTypes.reset, 0, 1, numbers(8)));
  await frames();
  expect(vi.getTimerCount()).toBe(0);
});
