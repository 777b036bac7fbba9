import { InvalidInput } from "@synod/client";
import { defineMachine } from "@synod/machines";
import * as Effect from "effect/Effect";
import * as Schema from "effect/Schema";
import * as Stream from "effect/Stream";
import * as v from "valibot";
import { afterAll, describe, expect, expectTypeOf, test } from "vitest";
import { z } from "zod";
import { effectsOf } from "../src/effect.ts";
import { Cluster } from "../src/index.ts";
import { account, auctions, echoes, TooLow } from "./auctions.ts";

const notices: string[] = [];
const cluster = await Cluster.start({
  placement: "cluster",
  machines: [auctions, account, echoes],
  onNotice: (notice) => notices.push(notice),
});
afterAll(() => cluster.close());
const client = cluster.clientOf(auctions);
const hourMs = 3_600_000;

describe("a defined machine", () => {
  test("runs beside the store and another machine", async () => {
    await client.open({ id: "vase", ms: hourMs });
    await cluster.client().put("key", "value");
    expect(await cluster.clientOf(account).pay(7)).toBe(7);
    expect(await client.bid({ id: "vase", cents: 500 })).toEqual({ isHighest: true });
    expect(await client.highest("vase")).toBe(500);
    expect(await cluster.client().get("key")).toBe("value");
  });

  test("has a client with the types of its functions", () => {
    expectTypeOf(client.bid).returns.toEqualTypeOf<Promise<{ isHighest: boolean }>>();
    expectTypeOf(client.bid).parameter(0).toEqualTypeOf<{ id: string; cents: unknown }>();
    expectTypeOf(client.highest).parameter(0).toEqualTypeOf<string>();
    expectTypeOf(client.count).toBeCallableWith();
    expectTypeOf<keyof typeof client>().toEqualTypeOf<
      "open" | "bid" | "close" | "extend" | "echo" | "draw" | "highest" | "auction" | "count"
    >();
    expect(Object.keys(client)).toHaveLength(9);
  });

  test("takes the types of inputs from zod, valibot and Effect Schema, also for queries", () => {
    const base = { name: "typed", version: 1, initial: () => ({ sum: 0 }) };
    const typed = defineMachine(import.meta, {
      ...base,
      inputs: {
        add: v.pipe(v.string(), v.transform(Number)),
        subtract: Schema.toStandardSchemaV1(Schema.NumberFromString),
        times: z.number().default(1),
      },
      commands: { add: (state, n) => (state.sum += n), subtract: (state, n) => (state.sum -= n) },
      queries: { times: (state, n) => state.sum * n },
    });
    const { add, subtract, times } = cluster.clientOf(typed);
    expectTypeOf([add, subtract]).items.toExtend<(input: string) => Promise<number>>();
    expectTypeOf(times).parameter(0).toEqualTypeOf<number | undefined>();
    expectTypeOf(times).returns.toEqualTypeOf<Promise<number>>();
    // @ts-expect-error A state of another form needs migrate.
    defineMachine(import.meta, { ...base, version: 2, initial: () => ({ total: 0 }), previous: typed, commands: {} });
  });

  test("passes errors to the caller with their class and fields, and undoes the command", async () => {
    await client.open({ id: "lamp", ms: hourMs });
    await client.bid({ id: "lamp", cents: 9 });
    const failure: unknown = await client.bid({ id: "lamp", cents: 3 }).catch((thrown: unknown) => thrown);
    expect(failure).toBeInstanceOf(TooLow);
    expect(failure).toMatchObject({ highest: 9, message: "bid more than 9" });
    expect(await client.auction("lamp")).toMatchObject({ bids: [9] });
    await expect(client.bid({ id: "none", cents: 3 })).rejects.toBeInstanceOf(RangeError);
  });

  test("checks inputs with their schema", async () => {
    const failure: unknown = await client.bid({ id: "lamp", cents: -1 }).catch((thrown: unknown) => thrown);
    expect(failure).toBeInstanceOf(InvalidInput);
    expect(failure).toMatchObject({ issues: [{ path: "cents" }] });
  });

  test("takes and returns maps, sets, dates, bigints and bytes, and refuses functions", async () => {
    const value = new Map<unknown, unknown>([[new Date(5), new Set([-(2n ** 70n), Uint8Array.of(1, 2), undefined])]]);
    expect(await client.echo(value)).toEqual(value);
    await expect(client.echo({ run() {} })).rejects.toThrow("a function cannot be stored or sent");
  });

  test("gets the leader's time and new random numbers", async () => {
    const before = Date.now();
    await client.open({ id: "clock", ms: hourMs });
    const openedAt = (await client.auction("clock"))?.openedAt.getTime();
    expect(openedAt).toBeGreaterThanOrEqual(before);
    expect(openedAt).toBeLessThanOrEqual(Date.now());
    const drawn = await Promise.all(Array.from({ length: 1000 }, () => client.draw()));
    expect(new Set(drawn).size).toBe(1000);
    expect(drawn.filter((each) => each >= 0 && each < 0.5).length / 1000).toBeCloseTo(0.5, 0.7);
  });

  test("tells a subscriber of changes by commands and timers, and runs no cancelled timer", async () => {
    await using answers = client.auction.subscribe("rug");
    const next = async (): Promise<unknown> => (await answers.next()).value;
    expect(await next()).toBeUndefined();
    const timer = await client.open({ id: "rug", ms: hourMs });
    expect(await next()).toMatchObject({ highest: 0 });
    await client.extend({ timer, id: "rug", ms: 100 });
    expect(await next()).toMatchObject({ closings: 1 });
    await client.open({ id: "later", ms: 200 });
    for await (const later of client.auction.subscribe("later")) if (later?.closings === 1) break;
    expect(await client.auction("rug")).toMatchObject({ closings: 1 });
  });

  test("subscribes with the input as it was at the call", async () => {
    const input = { id: "first" };
    await using answers = cluster.clientOf(echoes).echo.subscribe(input);
    input.id = "second";
    expect((await answers.next()).value).toEqual({ id: "first" });
    const invalid = cluster.clientOf(echoes).echo.subscribe(Object.assign(new URL("http://example.com"), input));
    await expect(invalid.next()).rejects.toThrow("cannot be stored or sent");
  });

  test("is offered for Effect, with its errors in the type", async () => {
    const effects = effectsOf(cluster, auctions);
    const program = Effect.gen(function* () {
      yield* effects.open({ id: "chair", ms: hourMs });
      yield* effects.bid({ id: "chair", cents: 8 });
      const failure = yield* Effect.flip(effects.bid({ id: "chair", cents: 2 }));
      expectTypeOf<TooLow>().toExtend<typeof failure>();
      return [
        failure instanceof TooLow,
        ...(yield* Stream.runCollect(Stream.take(effects.highest.subscribe("chair"), 1))),
      ];
    });
    expect(await Effect.runPromise(program)).toEqual([true, 8]);
  });

  test("says that the nodes lack a machine", async () => {
    const other = defineMachine(import.meta, { name: "other", version: 1, initial: () => ({}), commands: { go() {} } });
    await expect(cluster.clientOf(other).go(undefined, { deadlineMs: 1000 })).rejects.toThrow(
      "version 1 of the machine other cannot run: no running node has its code",
    );
    expect(notices).toEqual([]);
  });
});
