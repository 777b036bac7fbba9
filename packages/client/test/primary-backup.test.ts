/**
 * Tests a client of primary-backup. The test decides how the view server and the servers answer.
 */
import { Cancelled, CommandRefused, UnreadableReply } from "@synod/calls/internal";
import { addressOf, nodeOf } from "@synod/protocol";
import * as commit from "@synod/protocol/internal/commit";
import { expect, test } from "vitest";
import { PrimaryClient } from "../src/index.ts";
import { answerTo, failureOf, pass } from "./client-time.ts";
import { scriptedNodes, type ScriptedOptions } from "./scripted-nodes.ts";

type Message = commit.primaryBackup.Message;
type Server = (asked: Message, times: number) => Message | undefined;

const viewServer = addressOf("view-server", commit.primaryBackup.viewServerNode);
const keyOf = (asked: Message): string => ("key" in asked ? Buffer.from(asked.key).toString() : "");

/** A view server that names `primaries` one after the other and then always the last one, and servers 1 and 2. */
function valuesOf(
  primaries: readonly number[],
  ...servers: readonly Server[]
): { values: PrimaryClient; asked: string[] } {
  const asked: string[] = [];
  let views = 0;
  const cluster: ScriptedOptions<Message> = {
    layout: commit.primaryBackup.layout,
    addresses: [viewServer, addressOf("server", 1), addressOf("server", 2)],
    take(to, message, answer) {
      if (to === viewServer) {
        asked.push("view");
        const primary = primaries[Math.min(views, primaries.length - 1)] ?? 0;
        views += 1;
        return answer({ kind: "View", view: views, primary, backup: 0 });
      }
      const said = `${keyOf(message)} at ${nodeOf(to)}`;
      asked.push(said);
      const reply = servers[nodeOf(to) - 1]?.(message, asked.filter((each) => each === said).length);
      if (reply !== undefined) answer(reply);
    },
  };
  const { client } = scriptedNodes(cluster, (place) => new PrimaryClient(place));
  return { values: client, asked };
}

const silent: Server = () => undefined;
const obeys: Server = (asked) => {
  if (asked.kind === "Put") return { kind: "PutReply", sequence: asked.sequence, view: 1 };
  if (asked.kind !== "Get") return undefined;
  return { kind: "GetReply", sequence: asked.sequence, view: 1, found: true, value: asked.key };
};
const isNoPrimary: Server = (asked) =>
  asked.kind === "Put" ? { kind: "NotPrimary", sequence: asked.sequence } : undefined;

test("the view server is asked once, and requests are sent one at a time, in the order of the calls", async () => {
  const { values, asked } = valuesOf([2], silent, obeys);
  using _ = values;
  expect(await answerTo(Promise.all([values.put("a", "1"), values.get("b"), values.delete("c")]))).toEqual([
    undefined,
    "b",
    undefined,
  ]);
  expect(asked).toEqual(["view", "a at 2", "b at 2", "c at 2"]);
});

test("a value may be bytes", async () => {
  const { values } = valuesOf([2], silent, obeys);
  using _ = values;
  // This server answers with the key.
  expect(await answerTo(values.getBytes(Uint8Array.of(0xff, 0)))).toEqual(Uint8Array.of(0xff, 0));
  expect(await failureOf(values.get(Uint8Array.of(0xff, 0)))).toBeInstanceOf(UnreadableReply);
  expect(await failureOf(values.put("a", "\ud800"))).toBeInstanceOf(CommandRefused);
});

test("if a server is silent or not the primary, the view server is asked again", async () => {
  const { values, asked } = valuesOf(
    [1, 0, 2],
    (message, times) => (times === 1 ? isNoPrimary(message, times) : undefined),
    (message, times) => (times === 1 ? undefined : obeys(message, times)),
  );
  using _ = values;
  await answerTo(values.put("a", "1"));
  expect(asked).toEqual(["view", "a at 1", "view", "view", "a at 2", "view", "a at 2"]);
});

test("a cancelled request makes room for the next one", async () => {
  const { values } = valuesOf([1], (message, times) => (keyOf(message) === "a" ? undefined : obeys(message, times)));
  using _ = values;
  const controller = new AbortController();
  const first = values.put("a", "1", { signal: controller.signal });
  const second = values.get("b");
  controller.abort("why");
  expect(await failureOf(first)).toEqual(new Cancelled({ reason: "why" }));
  expect(await answerTo(second)).toBe("b");
});

test("a call that has waited behind an unanswered one goes to the new primary", async () => {
  const { values, asked } = valuesOf([1, 2], silent, obeys);
  using _ = values;
  const calls = [values.put("a", "1", { deadlineMs: 100 }), values.put("b", "2", { deadlineMs: 240 })];
  expect(await answerTo(Promise.allSettled(calls))).toMatchObject([{ status: "rejected" }, { status: "fulfilled" }]);
  expect(asked.at(-1)).toBe("b at 2");
});

test("after a cancelled call, the primary is still used if the view server names none", async () => {
  const { values } = valuesOf([1, 0], obeys);
  using _ = values;
  await answerTo(values.put("a", "1"));
  const caller = new AbortController();
  const cancelled = values.get("a", { signal: caller.signal });
  pass(50);
  caller.abort();
  expect(await failureOf(cancelled)).toBeInstanceOf(Cancelled);
  expect(await answerTo(values.get("b"))).toBe("b");
});

test("a view that arrives after a newer one does not lead back to the former primary", async () => {
  const asked: number[] = [];
  const cluster: ScriptedOptions<Message> = {
    layout: commit.primaryBackup.layout,
    addresses: [viewServer, addressOf("server", 1), addressOf("server", 2)],
    take(to, message, answer) {
      if (to === viewServer) for (const view of [2, 1]) answer({ kind: "View", view, primary: view, backup: 0 });
      if (message.kind !== "Put") return;
      asked.push(nodeOf(to));
      answer({ kind: "PutReply", sequence: message.sequence, view: nodeOf(to) });
    },
  };
  using values = scriptedNodes(cluster, (place) => new PrimaryClient(place)).client;
  await answerTo(Promise.all([values.put("a", "1"), values.put("b", "2")]));
  expect(asked).toEqual([2, 2]);
});
