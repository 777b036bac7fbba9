import { defineMachine } from "@synod/machines";
import { describe, expect, test } from "vitest";
import { testCluster } from "@synod/client/testing";

class Declined extends Error {
  readonly #reason: string;
  constructor(reason: string) {
    super("declined");
    this.#reason = reason;
  }
  override get name() {
    return `Declined as ${this.#reason}`;
  }
  get reason() {
    return this.#reason;
  }
}

const withFields = (fields: object) => Object.assign(new Error("no"), fields);
const huge = "é".repeat(3_000_000);
const thrown = {
  chain: () => new Error("a", { cause: new RangeError("b", { cause: { code: 7, retry: () => 1 } }) }),
  circle: () => {
    const error = new Error("outer");
    error.cause = new Error("inner", { cause: error });
    return error;
  },
  aggregate: () => new AggregateError([new Declined("expired"), "b"], "all"),
  object: () => ({ code: "23505", message: "duplicate key" }),
  text: () => "declined",
  nothing: () => undefined,
  huge: () => withFields({ body: huge, socket: new WeakMap(), status: 402, cause: new Error(huge) }),
  unreadable: () => Object.defineProperty(withFields({ status: 402 }), "body", { get: () => JSON.parse("") }),
  long: () => Array.from({ length: 3000 }).reduce((cause) => new Error("é".repeat(600), { cause }), "first"),
};
type Case = keyof typeof thrown;
const fail = (name: Case) => {
  throw thrown[name]();
};
const failing = defineMachine(import.meta, {
  name: "failing",
  version: 1,
  initial: () => ({}),
  errors: { Declined },
  commands: { fail: (_, name: Case) => fail(name) },
});

async function ofCommand(name: Case) {
  await using cluster = testCluster({ machines: [failing] });
  return await cluster
    .clientOf(failing)
    .fail(name)
    .then(
      () => "no error",
      (error) => error,
    );
}

async function ofStep(name: Case) {
  await using cluster = testCluster();
  let caught: unknown = "no error";
  const workflow = cluster.workflow(
    "catching",
    (run) => run.step("fail", () => fail(name), { attempts: 1 }).catch((error) => void (caught = error)),
    { errors: { Declined }, onError: () => undefined },
  );
  await (await workflow.start(undefined)).result();
  return caught;
}

describe.each([
  ["command", ofCommand],
  ["step", ofStep],
])("the error of a %s", (_, errorOf) => {
  test("keeps its causes", async () => {
    const error = await errorOf("chain");
    expect(error.cause).toBeInstanceOf(RangeError);
    expect(error.cause.cause).toEqual({ code: 7 });
    expect(Object.keys(error)).toEqual([]);
    const circle = await errorOf("circle");
    expect(circle.cause.cause).toBe(circle);
  });

  test("keeps its inner errors, and the getters of a listed class", async () => {
    const error = await errorOf("aggregate");
    expect(error).toBeInstanceOf(AggregateError);
    const [declined, text] = error.errors;
    expect(declined).toBeInstanceOf(Declined);
    expect([declined.name, declined.reason, text]).toEqual(["Declined as expired", "expired", "b"]);
    expect(declined.stack).toContain("declined");
  });

  test.each(["object", "text", "nothing"] as const)("may be no Error: %s", async (name) => {
    expect(await errorOf(name)).toStrictEqual(thrown[name]());
  });

  test("keeps the rest if a part cannot be stored", async () => {
    const error = await errorOf("huge");
    expect([error.message, error.status, error.body]).toEqual(["no", 402, undefined]);
    expect(error.cause.message).toBe(huge.slice(0, 500));
    expect((await errorOf("unreadable")).status).toBe(402);
    expect((await errorOf("long")).cause.cause.message).toHaveLength(600);
  });
});

test("a dead letter shows the cause of an error with a long message", async () => {
  await using cluster = testCluster();
  const queue = cluster.queue("failing", { attempts: 1 });
  const error = Object.assign(new Error("x".repeat(900), { cause: thrown.aggregate() }), { status: 402 });
  queue.work(() => Promise.reject(error), { onError: () => undefined });
  const { id } = await queue.add(1);
  await cluster.advance(0);
  expect(Object(await queue.job(id)).error).toMatch(
    /^Error: x+ \(status 402\); caused by AggregateError: all \[Declined as expired: declined; b\]$/,
  );
});
