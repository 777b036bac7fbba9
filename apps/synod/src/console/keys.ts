/** The views of the key-value store. */
import type { Views } from "@synod/cli/console-api";
import type { KeyValueClient } from "@synod/client";
import { exactText, visibleBytes } from "@synod/client/internal/prompt";
import type { KeyChange } from "@synod/store/internal";
import { readHistory, readVersion, timeOf } from "../history/key-history.ts";
import { marksOf } from "../history/past.ts";
import { readKey, shortValue } from "../history/typed-key.ts";
import { pageRows, type Asked } from "./request.ts";
import type { Source } from "./source.ts";
import { limited } from "./values.ts";

const base64Of = (bytes: Uint8Array): string => Buffer.from(bytes).toString("base64");

export async function keysView(client: KeyValueClient, asked: Asked): Promise<Views["keys"]> {
  const prefix = asked.optional("prefix") ?? "";
  const from = asked.optional("from");
  const after = from === undefined ? undefined : readKey(from, true);
  const [{ entries, next }, count] = await Promise.all([
    client.entriesBytes(prefix, { ...asked.options, after, limit: pageRows }),
    client.count(prefix, asked.options),
  ]);
  const rows = entries.map(({ key, value }) => {
    const text = exactText(key);
    return {
      name: text === undefined ? { base64: base64Of(key) } : { key: text },
      key: shortValue(key),
      value: shortValue(value),
    };
  });
  return { rows, next: next && base64Of(next), count };
}

export async function keyView({ cluster }: Source, client: KeyValueClient, asked: Asked): Promise<Views["key"]> {
  const key = keyOf(asked);
  const value = await client.getBytes(key, asked.options);
  const [{ begin, before, omitted, changes }, marks] = await Promise.all([
    readHistory(client, key, pageRows),
    marksOf(cluster),
  ]);
  const earlier: KeyChange[] = before === undefined || omitted > 0 ? [] : [{ kind: "put", record: before }];
  const rows = [...earlier, ...changes].map(({ kind, record }) => ({
    revision: record.modRevision,
    at: typeof marks === "string" ? undefined : timeOf(marks, record.modRevision),
    value: kind === "delete" ? undefined : shortValue(record.value),
  }));
  return { value: value && limited(visibleBytes(value)), changes: rows.reverse(), omitted, begin };
}

export async function versionView(client: KeyValueClient, asked: Asked): Promise<Views["version"]> {
  const value = await readVersion(client, keyOf(asked), asked.requiredWhole("revision"));
  return { value: value && limited(visibleBytes(value)) };
}

function keyOf(asked: Asked): Uint8Array {
  const base64 = asked.optional("base64");
  return readKey(base64 ?? asked.text("key"), base64 !== undefined);
}
