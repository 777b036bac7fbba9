/**
 * The commands that convert the store of an earlier release. A node cannot convert its own copy, because logs end at
 * different slots. So a start proposes these commands, and all replicas switch at one slot.
 */
import { utf8 } from "@synod/replica/internal";
import { byteString, type ByteReader, type ByteWriter } from "@synod/wire/internal";
import { storeVersion } from "../contents.ts";
import { readStatus, encodeStatus } from "../format/administration.ts";
import { encodeCompact, encodeRange, encodeTransaction, readRangePage } from "../format/commands.ts";
import { commandKind, readOk } from "../format/key-value.ts";
import { absent } from "../memory/key-table.ts";
import { newStamp } from "../memory/versions.ts";
import { PlainStore } from "../plain-store.ts";
import type { Store } from "../store.ts";
import { accountsKey, movedNotice } from "./upgrades.ts";

export type Write = (command: ByteWriter) => void;

/** Makes the store current. `readOk` reads the reply. */
export function encodeUpgrade(command: ByteWriter): void {
  command.u8(commandKind.upgrade);
}

/** The next commands, for the host of a replica to propose; none if the store is converted. */
export function migrationOf(store: Store | PlainStore): readonly Write[] {
  if (store instanceof PlainStore || store.contents.version < storeVersion) return [encodeUpgrade];
  const { state, contents } = store;
  const found = state.find(accountsKey, 0, 0);
  if (found === absent) return [];
  const stamp = newStamp();
  contents.revisions.readStamp(state.entries.place(found), stamp);
  return forgettingAccounts({ value: state.entries.value(found), modRevision: stamp.modified });
}

type Call = <Answer>(write: Write, read: (reply: ByteReader) => Answer) => Promise<Answer>;

/** Sends the same commands as a client. */
export async function migrate(query: Call, command: Call): Promise<void> {
  if (!(await query(encodeStatus, readStatus)).isCurrent) await command(encodeUpgrade, readOk);
  const [record] = (await query((range) => encodeRange(range, { key: accountsKey }), readRangePage)).records;
  if (record === undefined) return;
  // The only refusal says that the history is compacted already.
  await Promise.all(forgettingAccounts(record).map((write) => command(write, () => undefined)));
}

/**
 * The earlier versions of the key with the accounts contain hashes of passwords. The history has them through the change
 * that wrote the notice, whose previous value they are. The deletion makes sure that there is a later revision to compact to.
 */
function forgettingAccounts({ value, modRevision }: { value: Uint8Array; modRevision: number }): readonly Write[] {
  if (value.length !== movedNotice.length || byteString(value) !== movedNotice) return [];
  const key = accountsKey;
  const compare = [{ key, target: "value", is: "equal", operand: utf8(movedNotice) }] as const;
  return [
    (command) => encodeTransaction(command, { compare, success: [{ kind: "delete", key }], failure: [] }),
    (command) => encodeCompact(command, modRevision + 1),
  ];
}
