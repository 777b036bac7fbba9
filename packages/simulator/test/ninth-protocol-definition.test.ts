/**
 * The definition of the example protocol of docs/adding-a-protocol.md. `apps/synod/test/ninth-protocol.long.ts` runs it in threads.
 */
import { loadProtocol } from "@synod/actors";
import type { ProtocolDefinition } from "@synod/protocol";
import { protocols } from "@synod/protocol/internal/protocols";
import { afterAll, expect, expectTypeOf, test } from "vitest";
import { definition } from "./ninth-protocol/definition.ts";
import type { Delivery, Entry, Message } from "./ninth-protocol/messages.ts";
import "./ninth-protocol/registration.ts";

// Other test files share this process, and expect the shipped protocols.
afterAll(() => void (protocols as Map<string, unknown>).delete("unanimous"));

test("one line makes a protocol available to threads", async () => {
  const plan = (await loadProtocol("unanimous")).plan({ nodes: 3, quorums: undefined, learning: undefined });
  expect(plan.nodes.map(({ roles }) => roles)).toEqual([
    ["proposer", "acceptor", "learner"],
    ["acceptor", "learner"],
    ["acceptor", "learner"],
  ]);
  expect(plan).toMatchObject({ quorums: { all: 3 }, remembering: ["proposer", "acceptor"] });
});

test("a definition whose messages the clients of its service cannot use does not compile", () => {
  expectTypeOf(definition.service).toEqualTypeOf<"decrees">();
  // Without names on its messages, no existing client can use the protocol.
  expectTypeOf<ProtocolDefinition<Message, Entry, Delivery, unknown>["service"]>().toBeNever();
});
