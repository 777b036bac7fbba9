import { setImmediate } from "node:timers/promises";
import { expect, onTestFinished, test, vi } from "vitest";
import { scheduler } from "../src/scheduler.ts";
import { fedConnection, preface } from "./fed-connection.ts";

test("after the slice of a turn, large reads and writes wait, and small ones do not", async () => {
  const small = fedConnection();
  const large = fedConnection();
  await setImmediate();
  const read = Promise.withResolvers<void>();
  const write = Promise.withResolvers<void>();
  vi.spyOn(scheduler, "admits").mockReturnValue(false);
  vi.spyOn(scheduler, "wait").mockImplementation((work) => (work === "receiving" ? read : write).promise);
  onTestFinished(() => void vi.restoreAllMocks());
  const writes = [small, large].map(({ socket }) => vi.spyOn(socket, "write"));
  // The server acknowledges each of these empty settings with as many bytes.
  const settings = Buffer.from("000000040000000000", "hex");
  small.feed(preface, settings);
  large.feed(preface, ...Array(2000).fill(settings));
  const state = async () => {
    await setImmediate();
    return [small, large].map(({ socket }, at) => [socket.isPaused(), writes[at]?.mock.calls.length].join());
  };
  expect(await state()).toEqual(["false,1", "true,0"]);
  read.resolve();
  expect(await state()).toEqual(["false,1", "false,0"]);
  write.resolve();
  expect(await state()).toEqual(["false,1", "false,1"]);
});
