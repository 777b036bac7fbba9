/**
 * What nodes of the first version of the wire send, kept as files. Those are never written anew: as long as that version is
 * spoken, what is in them is read, and written to who speaks no other. A later version adds kinds behind the last, and a folder.
 */
import { readdirSync, readFileSync } from "node:fs";
import { addressOf } from "@synod/protocol";
import * as multi from "@synod/protocol/multi";
import { expect, test } from "vitest";
import { ByteReader, ByteWriter, newCodec, readFrame } from "@synod/wire";
import { protocols, type AnyMessage } from "./protocols.ts";

function kept(name: string): string {
  return readFileSync(new URL(`wire-1/${name}`, import.meta.url), "utf8");
}

/** The messages of a file in the form of the golden ones: `Kind (n bytes)`, and below it `field  bytes` for each part. */
function messagesOf(text: string): readonly { readonly kind: string; readonly bytes: Uint8Array }[] {
  return [...text.matchAll(/^(\w+) \(\d+ bytes\)\n((?: .*\n?)+)/gm)].map(([, kind = "", lines = ""]) => {
    const parts = lines.match(/(?<= )[0-9a-f]{2}(?: [0-9a-f]{2})*$/gm) ?? [];
    return { kind, bytes: Buffer.from(parts.join("").replaceAll(" ", ""), "hex") };
  });
}

/** Protocols of releases that had only the first version. */
const earlier = readdirSync(new URL("wire-1/", import.meta.url)).map((file) => file.replace(/\.txt$/, ""));

test.each(protocols.filter(([name]) => earlier.includes(name)))(
  "the messages of %s are decoded, and encoded to the same bytes",
  (name, layout) => {
    const codec = newCodec<AnyMessage>(layout);
    const messages = messagesOf(kept(`${name}.txt`));
    expect(messages.length).toBeGreaterThan(2);
    for (const { kind, bytes } of messages) {
      const reader = new ByteReader(bytes);
      const message = codec.decode(reader);
      reader.end(kind);
      expect(message.kind).toBe(kind);
      const writer = new ByteWriter();
      codec.encode(writer, message);
      expect(Buffer.from(writer.take()).toString("hex"), kind).toBe(Buffer.from(bytes).toString("hex"));
    }
  },
);

test("each file of messages belongs to a protocol", () => {
  const names = protocols.map(([name]) => name);
  expect(earlier.filter((name) => name !== "frame" && !names.includes(name))).toEqual([]);
});

test("a frame is decoded with all its contents", () => {
  const frame = Uint8Array.from(Buffer.from(kept("frame.txt").trim(), "hex"));
  const from = addressOf("proposer", 2);
  const to = addressOf("acceptor", 1);
  const read: unknown[] = [];
  readFrame(newCodec<multi.Message>(multi.layout), frame, { requireChecksum: true, group: 0 }, (...envelope) =>
    read.push(envelope),
  );
  expect(read).toEqual([
    [from, to, { kind: "Accept", ballot: 7, slot: 12, commitPoint: 10, value: Uint8Array.of(1, 2, 3) }],
    [from, to, { kind: "Heartbeat", ballot: 7, commitPoint: 10, round: 3, memberships: new Uint8Array(0) }],
  ]);
});
