/**
 * Tests which sessions a replica forgets when there are too many: those that were unused for the longest time, even
 * a restart from a snapshot. Otherwise a command would run on one node and be refused on another.
 */
import { addressOf, limits } from "@synod/protocol";
import { KeyValueMachine } from "@synod/store";
import { expect, test } from "vitest";
import { encodeOpen, RequestWriter } from "../src/entries.ts";
import { Replica } from "../src/replica.ts";
import { ReplyReader } from "../src/replies.ts";

const client = addressOf("client", 3);
const sender = { client, replyTo: 1 };

class Host {
  readonly replica = new Replica({ machine: new KeyValueMachine(), node: 1 });

  /** The kinds of the replies to these entries, all in one slot. */
  apply(entries: readonly Uint8Array[]): readonly string[] {
    const kinds: string[] = [];
    this.replica.apply(this.replica.appliedSlot + 1, Buffer.concat(entries), (_, reply) =>
      kinds.push(new ReplyReader().read(reply).kind),
    );
    return kinds;
  }
}

function use(session: number, sequence = 1): Uint8Array {
  const writer = new RequestWriter();
  writer.begin({ ...sender, session, sequence, acknowledged: 1 });
  return writer.take();
}

const opens = (count: number): readonly Uint8Array[] =>
  Array.from({ length: count }, (_, nonce) => encodeOpen(sender, nonce));

test("replicas forget the sessions that were unused for the longest time, also after a snapshot", () => {
  const host = new Host();
  host.apply(opens(limits.sessions));
  // The sessions are used in another order than they were opened.
  const used = Array.from({ length: limits.sessions }, (_, index) => ((index * 5) % limits.sessions) + 1);
  host.apply(used.map((session) => use(session)));
  const [first = 0, ...others] = used;
  host.apply([use(first, 2), ...opens(1)]);
  const restored = new Host();
  restored.replica.restore(host.replica.snapshot());
  for (const each of [host, restored]) {
    each.apply([use(first, 3)]);
    each.apply(opens(2));
    expect(each.apply(others.slice(0, 4).map((session) => use(session, 2)))).toEqual([
      ...["expired", "expired", "expired"],
      "done",
    ]);
  }
  expect(restored.replica.digest()).toBe(host.replica.digest());
});

test("restored sessions keep their replies when the Buffer of the snapshot is used again", () => {
  const host = new Host();
  const restored = new Host();
  host.apply([...opens(1), use(1)]);
  const file = Buffer.concat([...host.replica.snapshot()]);
  restored.replica.restore([file]);
  file.fill(0);
  expect(restored.replica.digest()).toBe(host.replica.digest());
});
