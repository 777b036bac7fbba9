/** Clients of etcd assume that nothing has changed unless the code of an error is Unavailable. */
import {
  Cancelled,
  CommandRefused,
  MachineHalted,
  NoQuorum,
  Overloaded,
  SessionExpired,
  Timeout,
  UnreadableReply,
} from "@synod/calls/internal";
import { NotAnswered } from "@synod/client/internal";
import { StoreError } from "@synod/store/internal";
import { expect, test } from "vitest";
import { codes } from "../src/errors.ts";
import { grpcErrorOf } from "../src/server/asking.ts";

test.each([
  new NotAnswered({ message: "node 1 is not connected" }),
  new Timeout({ afterMs: 1 }),
  new NoQuorum({ reachable: 1, needed: 2, afterMs: 1 }),
  new SessionExpired(),
  new Cancelled({ reason: "gone" }),
  new Overloaded({ message: "the leader's queue is full", mayTakeEffect: true }),
  new CommandRefused({ message: "the answer is lost", outcome: "unanswered" }),
  new UnreadableReply({ message: "unreadable", cause: undefined }),
  new MachineHalted({ reason: "a bug" }),
])("a call that may have taken effect has timed out: $_tag", (failure) => {
  expect(grpcErrorOf(failure)).toMatchObject({ code: codes.unavailable, message: "etcdserver: request timed out" });
});

test.each([
  [new Overloaded({ message: "too many calls wait", mayTakeEffect: false }), codes.resourceExhausted],
  [new CommandRefused({ message: "not run", outcome: "not-run" }), codes.resourceExhausted],
  [new CommandRefused({ message: "too many operations", outcome: "refused" }), codes.invalidArgument],
  [new StoreError("noRevisions"), codes.failedPrecondition],
])("a call without effect is refused: %s", (failure, code) => {
  expect(grpcErrorOf(failure).code).toBe(code);
});

test("an unexpected failure says that the call may have taken effect", () => {
  expect(grpcErrorOf(new Error("no memory")).message).toBe("synod: no memory; the call may have taken effect");
});
