/** Calls that read the whole store in pages, while writes push their revision out of the history. */
import { expect, test } from "vitest";
import { startSynod } from "./synod-server.ts";

test("the hash and the snapshot hold their revision", async () => {
  await using server = await startSynod({ history: { sizeBytes: 1 } });
  const put = (keys: readonly string[]) => {
    const success = keys.map((key) => ({ kind: "put", key: Buffer.from(key), value: Buffer.alloc(500) }) as const);
    return server.store.transact({ compare: [], success, failure: [] });
  };
  for (let group = 0; group < 60; group++) await put(Array.from({ length: 100 }, (_, index) => `${group}/${index}`));
  let isReading = true;
  const writing = (async () => {
    while (isReading) await put(["other"]);
  })();
  const answers: string[] = [];
  for (const path of ["hash", "snapshot"]) {
    const answer = await fetch(`http://${server.endpoint}/v3/maintenance/${path}`, { method: "POST", body: "{}" });
    answers.push((await answer.text()).slice(0, 300));
  }
  isReading = false;
  await writing;
  expect(answers).toEqual([expect.stringContaining('"hash"'), expect.stringContaining('"blob"')]);
});
