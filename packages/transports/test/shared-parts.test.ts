import { referredBytes } from "@synod/wire/internal";
import { expect, test } from "vitest";
import { SharedPartsReceiver, SharedPartsSender } from "../src/shared-parts.ts";

test("the receiver still has each buffer that the sender does not post again", () => {
  const receiver = new SharedPartsReceiver();
  const sender = new SharedPartsSender((buffer) => receiver.add(buffer));
  const parts = Array.from({ length: 8 }, (_, at) => new Uint8Array(new SharedArrayBuffer(referredBytes)).fill(at));
  for (let count = 1; count <= parts.length; count++) {
    for (const part of [...parts.slice(0, count), ...parts.slice(0, count)]) {
      const { parts: short, references } = sender.shorten([part], part.length);
      expect(receiver.restore(Buffer.concat(short), references, () => false)?.frame[0]).toBe(part[0]);
    }
  }
});
