/**
 * The commands of a store that need revisions.
 */
import { visible } from "@synod/calls/internal";
import type { Comparison, KeyRecord, Operation, Transaction } from "@synod/store/internal";
import { encodeKey } from "../base/texts.ts";
import type { KeyValueClient } from "../key-value/key-value.ts";
import type { Report } from "./reply.ts";
import { ShellError, type Verb } from "./shell.ts";
import { showKey } from "./store-commands.ts";
import { visibleBytes } from "./visible.ts";

export type RevisionClient = Pick<
  KeyValueClient,
  "range" | "transact" | "compact" | "grantLease" | "renewLease" | "revokeLease"
>;

export const revisionVerbs: Readonly<Record<string, Verb<RevisionClient>>> = {
  record: {
    usage: "record KEY [REVISION]",
    help: "prints a key with its value, revisions, version and lease, now or at a revision",
    words: 2,
    optional: 1,
    reads: true,
    run: async (client, [key = "", revision], options) => {
      const asOf = revision === undefined ? {} : { revision: parseNumber(revision, "a revision") };
      const [record] = (await client.range({ key: encodeKey(key), ...asOf }, options)).records;
      return record === undefined ? null : reportOf(record);
    },
  },
  transact: {
    usage: "transact JSON",
    help: "compares and changes several keys in one step; see the README of @synod/client",
    words: 1,
    endsWithText: true,
    takesLock: true,
    run: async (client, [json = ""], options) => {
      const reply = await client.transact(transactionOf(json), options);
      const { succeeded, revision } = reply;
      return { text: `${succeeded ? "succeeded" : "failed"}, revision ${revision}`, data: reply };
    },
  },
  compact: {
    usage: "compact REVISION",
    help: "deletes the history before a revision, and prints the present revision",
    words: 1,
    takesLock: true,
    run: async (client, [revision = ""], options) => client.compact(parseNumber(revision, "a revision"), options),
  },
  grant: {
    usage: "grant SECONDS",
    help: "creates a lease that ends unless it is renewed in time, and prints its number",
    words: 1,
    takesLock: true,
    run: async (client, [seconds = ""], options) =>
      String((await client.grantLease({ ttlSeconds: parseNumber(seconds, "seconds") }, options)).id),
  },
  renew: {
    usage: "renew LEASE",
    help: "renews a lease for its whole time, and prints how many seconds that is",
    words: 1,
    takesLock: true,
    run: async (client, [lease = ""], options) => (await client.renewLease(parseLease(lease), options)).ttlSeconds,
  },
  revoke: {
    usage: "revoke LEASE",
    help: "ends a lease and deletes its keys",
    words: 1,
    takesLock: true,
    run: async (client, [lease = ""], options) => {
      await client.revokeLease(parseLease(lease), options);
      return undefined;
    },
  },
};

function parseNumber(word: string, what: string): number {
  if (/^\d{1,15}$/.test(word)) return Number(word);
  throw new ShellError(`expected ${what}, such as 10, got '${word}'`);
}

function parseLease(word: string): bigint {
  if (/^\d{1,20}$/.test(word)) return BigInt(word);
  throw new ShellError(`expected the number of a lease, which grant prints, got '${word}'`);
}

/** JSON keeps only the first digits of a large number. */
function leaseIn(value: unknown): bigint {
  if (typeof value === "string" || Number.isSafeInteger(value)) return parseLease(String(value));
  throw new ShellError(`lease: expected the number that grant prints, in quotes, got ${JSON.stringify(value)}`);
}

function withLeases(this: { readonly target?: unknown }, name: string, value: unknown): unknown {
  const isLease = name === "lease" || (name === "operand" && this.target === "lease" && typeof value === "number");
  return isLease ? leaseIn(value) : value;
}

function reportOf(record: KeyRecord): Report {
  const { createRevision, modRevision, version, lease } = record;
  const facts = `revision ${modRevision}, created in ${createRevision}, version ${version}`;
  const ofLease = lease === 0n ? "" : `, lease ${lease}`;
  const text = `${showKey(record.key)} ${visible(visibleBytes(record.value))} (${facts}${ofLease})`;
  return { text, data: record };
}

function transactionOf(json: string): Transaction {
  const given = parsed(json);
  const lists = { compare: [], success: [], failure: [], ...given };
  for (const [name, list] of Object.entries(lists)) {
    if (!(name in { compare: 1, success: 1, failure: 1 }) || !Array.isArray(list)) {
      throw new ShellError(`expected compare, success and failure with a list each, got ${name}`);
    }
    if (!list.every(isRecord)) throw new ShellError(`${name}: expected an object for each entry`);
  }
  // The client reports faults inside them when it encodes them.
  return lists as { compare: Comparison[]; success: Operation[]; failure: Operation[] };
}

function isRecord(value: unknown): value is object {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

function parsed(json: string): object {
  try {
    const given: unknown = JSON.parse(json, withLeases);
    if (isRecord(given)) return given;
    throw new SyntaxError("it is not an object");
  } catch (cause) {
    if (!(cause instanceof SyntaxError)) throw cause;
    const example =
      '{"compare":[{"key":"a","target":"version","is":"equal","operand":0}],"success":[{"kind":"put","key":"a","value":"1"}]}';
    throw new ShellError(`expected a transaction in JSON, such as ${example}: ${cause.message}`);
  }
}
