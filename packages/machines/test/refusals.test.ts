/**
 * Tests that an error in your own state machine refuses the command: the client gets the reason, the state stays as it
 * was, and all replicas stay equal.
 */
import { encodeOpen, Replica, ReplyReader, RequestWriter, type StateMachine } from "@synod/replica";
import { ByteReader, ByteWriter } from "@synod/wire";
import fc from "fast-check";
import { describe, expect, test } from "vitest";
import { jsonMachine } from "../src/index.ts";
import { encodeJson, encodeState, readJson } from "../src/internal.ts";
import { readSnapshot } from "../src/json/snapshot.ts";

interface Item {
  count: number;
  readonly buyers: string[];
}

/** A shop as a beginner may write it: it changes the stock before all checks are done. */
interface Shop {
  items: Map<string, Item>;
  orders: Record<string, string[]>;
  readonly seen: Set<string>;
  last: Date;
}

interface Order {
  readonly id: string;
  readonly buyer: string;
  readonly items: string[];
  readonly at?: number;
}

const newShop = (): Shop => ({
  items: new Map(["pen", "cup", "hat"].map((name, index) => [name, { count: index + 1, buyers: [] }])),
  orders: {},
  seen: new Set(),
  last: new Date(0),
});

function sell(shop: Shop, { id, buyer, items, at = 0 }: Order): number {
  if (shop.seen.has(id)) throw new Error(`order ${id} came twice`);
  shop.seen.add(id);
  shop.last.setTime(at);
  shop.orders = { ...shop.orders, [id]: items };
  for (const name of items.sort()) {
    const item = shop.items.get(name);
    if (item === undefined) throw new Error(`there is no ${name}`);
    if (item.count === 0) throw new Error("not enough stock");
    item.count -= 1;
    item.buyers.push(buyer);
    if (item.count === 0 && buyer === "last") shop.items.delete(name);
  }
  return items.length;
}

const newShopMachine = (): StateMachine => jsonMachine<Shop, Order>({ name: "shop/1", initial: newShop, apply: sell });

function applied(machine: StateMachine, command: unknown): unknown {
  const writer = new ByteWriter();
  const reply = new ByteWriter();
  encodeJson(writer, command);
  machine.apply(new ByteReader(writer.take()), reply);
  return readJson(new ByteReader(reply.take()));
}

/** The answer, or the reason of the refusal. */
function outcome(machine: StateMachine, command: unknown): unknown {
  try {
    return applied(machine, command);
  } catch (failure) {
    return String(failure instanceof Error ? failure.message : failure);
  }
}

const stateOf = (machine: StateMachine): string => encodeState(readSnapshot(machine.snapshot()));

test("a command that throws after its first change changes nothing", () => {
  const machine = newShopMachine();
  expect(outcome(machine, { id: "1", buyer: "ann", items: ["pen", "hat"] })).toBe(2);
  const before = stateOf(machine);
  for (let time = 0; time < 3; time++) {
    expect(outcome(machine, { id: "2", buyer: "bob", items: ["hat", "cup", "pen"], at: 7 })).toBe("not enough stock");
    expect(outcome(machine, { id: "3", buyer: "last", items: ["hat", "sofa"] })).toBe("there is no sofa");
    expect(outcome(machine, { id: "1", buyer: "ann", items: ["cup"] })).toBe("order 1 came twice");
    expect(stateOf(machine)).toBe(before);
  }
  expect(outcome(machine, { id: "2", buyer: "bob", items: ["hat", "cup"] })).toBe(2);
});

test("replicas stay equal, whenever they started and whatever was refused", () => {
  const order = fc.record({
    id: fc.constantFrom("1", "2", "3", "4", "5", "6", "7"),
    buyer: fc.constantFrom("ann", "last"),
    items: fc.array(fc.constantFrom("pen", "cup", "hat", "hat", "sofa"), { maxLength: 4 }),
    at: fc.nat(),
  });
  fc.assert(
    fc.property(fc.array(order, { maxLength: 30 }), fc.nat({ max: 30 }), (orders, start) => {
      const live = newShopMachine();
      let late = newShopMachine();
      let model = newShop();
      for (const [index, command] of orders.entries()) {
        if (index === start) late.restore(live.snapshot());
        const next = structuredClone(model);
        let expected: unknown;
        try {
          expected = sell(next, structuredClone(command));
          model = next;
        } catch (failure) {
          expected = failure instanceof Error ? failure.message : failure;
        }
        expect(outcome(live, command)).toBe(expected);
        if (index < start) continue;
        expect(outcome(late, command)).toBe(expected);
      }
      if (orders.length <= start) (late = newShopMachine()).restore(live.snapshot());
      for (const machine of [live, late]) expect(stateOf(machine)).toBe(encodeState(model));
    }),
    { numRuns: 300 },
  );
});

describe("a refused command leaves no trace, however it reaches the state:", () => {
  interface State {
    readonly list: { n: number }[];
    readonly byName: Map<string, { n: number }>;
    readonly names: Set<string>;
    readonly since: Date;
    readonly fixed: { readonly inner: { readonly n: number } };
    count: number;
  }
  const ways: Readonly<Record<string, (state: State) => unknown>> = {
    "looks at everything": ({ list, byName, names, since }) => [
      list.map(({ n }) => n).concat(list.length),
      [...byName].map(([name, { n }]) => name + n),
      [...byName.keys(), ...byName.values(), ...byName.entries()].length,
      Array.from(names).join(),
      [names.has("a"), byName.has("a"), names.size, byName.size, since.getTime(), since.toISOString()],
      list.indexOf(byName.get("a") ?? { n: 0 }),
    ],
    "changes what it was given by a visitor": ({ byName }) => {
      byName.forEach((held) => (held.n += 1));
      return [...byName.values()].length;
    },
    "changes what it found by the description of a property": (state) => {
      const { value } = Object.getOwnPropertyDescriptor(state, "list") ?? {};
      value.push({ n: 9 });
      return state.list.length;
    },
    "goes on when a change throws": (state) => {
      try {
        state.count += 1;
      } catch {
        return "no";
      }
      return state.count;
    },
    "reads what is frozen": ({ fixed }) => fixed.inner.n,
  };
  const newMachine = (): StateMachine =>
    jsonMachine<State, { way: string; thenThrow?: boolean }>({
      name: "ways/1",
      initial: () => {
        const shared = { n: 1 };
        return {
          list: [{ n: 0 }, shared],
          byName: new Map([["a", shared]]),
          names: new Set(["a", "b"]),
          since: new Date(5),
          fixed: Object.freeze({ inner: { n: 3 } }),
          count: 0,
        };
      },
      apply(state, { way, thenThrow = false }) {
        const result = ways[way]?.(state);
        if (thenThrow) throw new Error("after all");
        return result;
      },
    });

  test.each(Object.keys(ways))("one that %s", (way) => {
    const calm = newMachine();
    const wary = newMachine();
    const before = stateOf(wary);
    expect(outcome(wary, { way, thenThrow: true })).toBe("after all");
    expect(outcome(wary, { way, thenThrow: true })).toBe("after all");
    expect(stateOf(wary)).toBe(before);
    expect(outcome(wary, { way })).toEqual(outcome(calm, { way }));
    expect(stateOf(wary)).toBe(stateOf(calm));
  });
});

const client = 7 * 8;

function request(sequence: number, ...commands: readonly unknown[]): Uint8Array {
  const requests = new RequestWriter();
  requests.begin({ client, replyTo: 1, session: 1, sequence, acknowledged: 1 });
  for (const command of commands) requests.add((writer) => encodeJson(writer, command));
  return requests.take();
}

/** A replica, and its answers to clients. */
function hostOf(machine: StateMachine): { readonly replica: Replica; apply(value: Uint8Array): readonly unknown[] } {
  const replica = new Replica({ machine, node: 1 });
  const replies = new ReplyReader();
  return {
    replica,
    apply(value) {
      const told: unknown[] = [];
      replica.apply(replica.appliedSlot + 1, value, (_client, bytes) => {
        replies.read(bytes);
        replies.visit({
          reply: (_index, reply) => told.push(readJson(reply)),
          refused: (_index, reason, refusal) => told.push(`${refusal}: ${reason}`),
        });
      });
      return told;
    },
  };
}

test("the client gets the message of the error, and replicas do not save it", () => {
  let errors = 0;
  const newMachine = (): StateMachine =>
    jsonMachine<{ n: number }, unknown>({
      name: "moody/1",
      initial: () => ({ n: 0 }),
      apply(state, command) {
        state.n += 1;
        if (command === "fail") throw new Error(`failed in ${"/".repeat((errors += 1))}`);
        return state.n;
      },
    });
  const hosts = [hostOf(newMachine()), hostOf(newMachine())];
  const asked = request(1, "go", "fail", "go");
  const first = hosts.map(({ apply }) => {
    apply(encodeOpen({ client, replyTo: 1 }, 1));
    return apply(asked);
  });
  expect(first[0]).toEqual([1, expect.stringMatching(/^refused: failed in \/+$/), 2]);
  expect(first[0]).not.toEqual(first[1]);
  expect(hosts.map(({ apply }) => apply(asked))).toEqual(first);
  expect(hosts[0]?.replica.digest()).toBe(hosts[1]?.replica.digest());

  const late = hostOf(newMachine());
  late.replica.restore(hosts[0]?.replica.snapshot() ?? []);
  expect(late.apply(asked)).toEqual([1, "refused: the reason is not remembered", 2]);
});

test.each<[string, unknown, string]>([
  ["a text", "no", "no"],
  ["an error without a message", new TypeError(""), "TypeError"],
  ["nothing", undefined, "undefined"],
  ["what cannot be shown", Object.create(null), "an error without a message"],
  ["a large message", new Error("é".repeat(5000)), "é".repeat(1000)],
])("a machine may throw %s", (_what, thrown, words) => {
  const machine = jsonMachine({
    name: "thrower/1",
    initial: () => ({}),
    apply() {
      throw thrown;
    },
  });
  const { apply } = hostOf(machine);
  apply(encodeOpen({ client, replyTo: 1 }, 1));
  expect(apply(request(1, "go"))).toEqual([`refused: ${words}`]);
});

test("errors of a machine with methods of its own refuse commands and queries, too", () => {
  const throws = (): never => {
    throw new Error("out of order");
  };
  const { replica, apply } = hostOf({
    name: "own/1",
    apply: throws,
    query: throws,
    snapshot: () => [],
    restore: throws,
  });
  apply(encodeOpen({ client, replyTo: 1 }, 1));
  expect(apply(request(1, "go"))).toEqual(["refused: out of order"]);
  expect(replica.counters).toMatchObject({ commands: 1, refused: 1 });
});

test("a replica that runs out of stack halts and reports it, because other replicas may have more stack", () => {
  const endless = (n: number): number => endless(n + 1) + 1;
  const apply = (_state: unknown, command: unknown): unknown => {
    if (command === "go") return 1;
    try {
      return endless(0);
    } catch (cause) {
      throw command === "wrapped" ? new Error("it went wrong", { cause }) : cause;
    }
  };
  const newMachine = (): StateMachine => jsonMachine({ name: "deep/1", initial: () => ({}), apply });
  for (const command of ["plain", "wrapped"]) {
    const replica = new Replica({ machine: newMachine(), node: 1 });
    const replies = new ReplyReader();
    const told: unknown[] = [];
    const respond = (_client: number, bytes: Uint8Array): unknown => told.push(replies.read(bytes));
    replica.apply(1, encodeOpen({ client, replyTo: 1 }, 1), respond);
    replica.apply(2, request(1, "go"), respond);
    const before = [...replica.snapshot()];
    replica.apply(3, request(2, command), respond);
    replica.apply(4, request(3, "go"), respond);
    replica.query(client, new Uint8Array(0), respond);
    const halted = { kind: "halted", reason: expect.stringMatching(/^apply of the state machine deep\/1 failed: /) };
    expect(told.slice(1)).toEqual([{ kind: "done", session: 1, sequence: 1, count: 1 }, halted, halted, halted]);
    expect(replica.halted).toHaveProperty("method", "apply");
    // If another replica is ahead, this one continues with its state.
    replica.restore(before);
    replica.apply(3, request(2, "go"), respond);
    expect(told.at(-1)).toMatchObject({ kind: "done", sequence: 2 });
  }
});

test("a refusal just before a replica halts does not replace a reply after its restore", () => {
  const endless = (n: number): number => endless(n + 1) + 1;
  const machine = jsonMachine<object, unknown>({
    name: "deep/1",
    initial: () => ({}),
    apply(_state, command) {
      if (command === "fail") throw new Error("no");
      return command === "deep" ? endless(0) : 1;
    },
  });
  const { replica, apply } = hostOf(machine);
  apply(encodeOpen({ client, replyTo: 1 }, 1));
  const before = [...replica.snapshot()];
  apply(request(1, "fail", "deep"));
  expect(replica.halted).toBeDefined();
  replica.restore(before);
  expect(apply(request(1, "go"))).toEqual([1]);
});

describe("asynchronous functions are refused with a remedy:", () => {
  test("an async function, at once", () => {
    expect(() => jsonMachine({ name: "late/1", initial: () => ({}), apply: async () => 1 })).toThrow(
      "apply is asynchronous, but must return its result at once: do asynchronous work in the client, and send the result as a command",
    );
  });

  test("a function that returns a promise, on its first call, and its later effects do not reach the state", async () => {
    let finish = (): void => undefined;
    const later = new Promise<void>((resolve) => (finish = resolve));
    const machine = jsonMachine<{ n: number }>({
      name: "late/1",
      initial: () => ({ n: 0 }),
      apply(state, command) {
        if (command === "look") return state.n;
        return later.then(() => (state.n += 1));
      },
    });
    for (let time = 0; time < 3; time++) expect(outcome(machine, "add")).toMatch(/^apply is asynchronous/);
    finish();
    await later.then(() => undefined);
    expect(outcome(machine, "look")).toBe(0);
  });
});
