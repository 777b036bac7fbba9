/**
 * The machines of this package, with commands to test them.
 */
import type { StateMachine } from "@synod/replica/internal";
import {
  encodeAppend,
  encodeBegin,
  encodeCas,
  encodeDelete,
  encodeGet,
  encodeGrant,
  encodeHistory,
  encodePut,
  encodeRange,
  encodeRevoke,
  encodeTransaction,
  KeyValueMachine,
} from "@synod/store/internal";
import { ByteReader, ByteWriter } from "@synod/wire";
import type { Subject } from "../src/compliance.ts";
import { encodeJson, jsonMachine } from "../src/internal.ts";

export function written(write: (writer: ByteWriter) => void): Uint8Array {
  const writer = new ByteWriter();
  write(writer);
  return writer.take();
}

/** Any machine with the commands of the key-value machine. */
export function keyValueSubject(make: () => StateMachine): Subject {
  return {
    make,
    commands: [
      written((command) => encodePut(command, "a", "1")),
      written((command) => encodePut(command, "é", "ü")),
      written((command) => encodeAppend(command, "a", "2")),
      written((command) => encodeCas(command, "b", undefined, "new")),
      written((command) => encodePut(command, "", "")),
      written((command) => encodeCas(command, "a", "12", "3")),
      written((command) => encodeDelete(command, "é")),
      written((command) => encodeGet(command, "a")),
      written((command) => encodeAppend(command, "c", "x")),
      written((command) => encodePut(command, "long", "0123456789".repeat(500))),
    ],
    queries: ["a", "b", "c", "é", "", "long"].map((key) => written((query) => encodeGet(query, key))),
    malformed: [
      new Uint8Array(0),
      Uint8Array.of(99),
      Uint8Array.of(0, 5, 0, 0, 0, 97),
      Uint8Array.of(2, 1, 0, 0, 0, 97, 97),
      Uint8Array.of(3, 1, 0, 0, 0, 97, 2),
      Uint8Array.of(4, 1, 0, 0, 0, 97, 97),
      Uint8Array.of(0, 255, 255, 255, 255),
    ],
  };
}

interface Bank {
  readonly accounts: Record<string, number>;
}

interface Transfer {
  readonly from: string;
  readonly to: string;
  readonly amount: number;
}

function parseTransfer(json: unknown): Transfer {
  if (typeof json === "object" && json !== null && "from" in json && "to" in json && "amount" in json) {
    const { from, to, amount } = json;
    if (typeof from === "string" && typeof to === "string" && typeof amount === "number") return { from, to, amount };
  }
  throw new TypeError("from, to and amount");
}

export function newBank(): StateMachine {
  return jsonMachine<Bank, Transfer>({
    name: "bank/1",
    initial: () => ({ accounts: { vault: 1000 } }),
    parse: parseTransfer,
    apply({ accounts }, { from, to, amount }) {
      const balance = accounts[from] ?? 0;
      if (balance < amount) return { ok: false, balance };
      accounts[from] = balance - amount;
      accounts[to] = (accounts[to] ?? 0) + amount;
      return { ok: true, balance: balance - amount };
    },
  });
}

export const keyValue = keyValueSubject(() => new KeyValueMachine());

/** The key-value machine after its revisions have begun. */
export const revisedKeyValue = ((): Subject => {
  const subject = keyValueSubject(() => {
    const machine = new KeyValueMachine();
    machine.apply(new ByteReader(written(encodeBegin)), new ByteWriter(), 1);
    return machine;
  });
  const text = (given: string): Uint8Array => new TextEncoder().encode(given);
  const put = { kind: "put", key: text("a"), value: text("4") } as const;
  const commands = [
    written((command) => encodeGrant(command, 5n, 10)),
    written((command) =>
      encodeTransaction(command, {
        compare: [],
        success: [
          { ...put, lease: 5n },
          { ...put, key: text("d") },
        ],
        failure: [],
      }),
    ),
    written((command) => encodeRevoke(command, 5n)),
  ];
  const from = { slot: 1, index: 0 };
  const queries = [
    written((query) => encodeHistory(query, { key: text(""), end: new Uint8Array(1), from, previous: true })),
    written((query) => encodeRange(query, { key: text("a"), revision: 2 })),
  ];
  return { ...subject, commands: [...subject.commands, ...commands], queries: [...subject.queries, ...queries] };
})();

export const bank: Subject = {
  make: newBank,
  commands: [10, 20, 5000, 30, 1, 2, 3, 4].map((amount, i) =>
    written((command) => encodeJson(command, { from: i % 3 === 2 ? "ann" : "vault", to: "ann é", amount })),
  ),
  queries: [written((query) => encodeJson(query, null))],
  malformed: [written((writer) => writer.rawText("{")), written((command) => encodeJson(command, { from: "x" }))],
};
