/**
 * Tests calls alone: the test provides the clock and the nodes.
 */
import { type CallOptions, Cancelled, ChangeRefused, Closed, Overloaded, Timeout } from "@synod/calls/internal";
import { limits } from "@synod/protocol";
import { expect, test } from "vitest";
import { Calls, type CallsOptions } from "../src/base/calls.ts";
import { nodeAfter } from "../src/session/target.ts";
import { countedSignal } from "./counted-signal.ts";

/** The answer to each call, by the name of the call. */
interface Reply {
  readonly to: string;
  readonly text: string;
}

/** The node that was asked. */
interface Asked {
  node: number;
}

type Options = CallsOptions<Reply, Asked, string>;

/** A client of nodes 1 to 3. After silence it asks the next node, and after "busy" it repeats the call. */
class Client {
  readonly calls: Calls<Reply, Asked, string>;
  /** All requests until now, each with its node. */
  readonly asked: string[] = [];
  #now = 1000;
  ticking = false;

  constructor(options: Partial<Options> = {}) {
    const calls: Calls<Reply, Asked, string> = new Calls({
      now: () => this.#now,
      ticking: (needed) => (this.ticking = needed),
      ask: ({ name, asked }, unanswered) => {
        if (unanswered) asked.node = nodeAfter([1, 2, 3], asked.node);
        this.asked.push(`${name} at ${asked.node}`);
      },
      take({ to, text }) {
        for (const call of calls.named(to)) {
          if (text === "busy") calls.askAfter(call, 20);
          else calls.answer(call, text);
        }
      },
      ...options,
    });
    this.calls = calls;
  }

  call(name: string, options?: CallOptions): Promise<unknown> {
    return this.calls.call(name, { node: 1 }, options).catch((failure: unknown) => failure);
  }

  answer(to: string, text: string): void {
    this.calls.post(0, { to, text });
  }

  /** Lets time pass, with a tick at the end. Returns the requests that were sent then. */
  wait(ms: number): readonly string[] {
    const before = this.asked.length;
    this.#now += ms;
    this.calls.tick();
    return this.asked.slice(before);
  }
}

function started(options: Partial<Options> = {}): Client {
  const client = new Client(options);
  client.calls.start();
  return client;
}

test("a call made before the paths are open is sent when they are, to the same node", () => {
  const client = new Client();
  void client.call("a");
  void client.call("b");
  expect(client.wait(300)).toEqual([]);
  client.calls.start();
  expect(client.asked).toEqual(["a at 1", "b at 1"]);
});

test("an answer goes to each call that waits for it, and to no other", async () => {
  const client = started();
  const same = [client.call("a"), client.call("a")];
  const other = client.call("b");
  client.answer("a", "yes");
  expect(await Promise.all(same)).toEqual(["yes", "yes"]);
  expect(client.calls.size).toBe(1);
  client.answer("b", "no");
  expect(await other).toBe("no");
});

test("ticks are needed while a call waits", async () => {
  const client = started();
  const calls = [client.call("a"), client.call("b")];
  expect(client.ticking).toBe(true);
  client.answer("a", "yes");
  expect(client.ticking).toBe(true);
  client.answer("b", "yes");
  expect(client.ticking).toBe(false);
  await Promise.all(calls);
});

test("a node that does not answer within a quarter of a second is not asked next time", () => {
  const client = started();
  void client.call("a");
  expect(client.asked).toEqual(["a at 1"]);
  expect(client.wait(249)).toEqual([]);
  expect(client.wait(1)).toEqual(["a at 2"]);
  expect(client.wait(250)).toEqual(["a at 3"]);
  expect(client.wait(250)).toEqual(["a at 1"]);
});

test("a call is repeated soon after a busy answer, and at another node after silence", () => {
  const client = started();
  void client.call("a");
  expect(client.asked).toEqual(["a at 1"]);
  client.answer("a", "busy");
  expect(client.wait(19)).toEqual([]);
  expect(client.wait(1)).toEqual(["a at 1"]);
  expect(client.wait(250)).toEqual(["a at 2"]);
});

test("a client may repeat a call at once, and then waits as long as the first time", () => {
  const client = started();
  void client.call("a");
  client.wait(200);
  for (const call of client.calls.underWay) client.calls.ask(call);
  expect(client.asked).toEqual(["a at 1", "a at 1"]);
  expect(client.wait(249)).toEqual([]);
  expect(client.wait(1)).toEqual(["a at 2"]);
});

test("a call fails at its deadline, and the others continue", async () => {
  const client = started();
  const short = client.call("a", { deadlineMs: 100 });
  void client.call("b");
  client.wait(99);
  expect(client.calls.size).toBe(2);
  client.wait(1);
  expect(await short).toEqual(new Timeout({ afterMs: 100 }));
  expect(client.calls.size).toBe(1);
});

test("the default deadline is 5 s, and includes the time before the paths are open", async () => {
  const client = new Client();
  const call = client.call("a");
  client.wait(4999);
  expect(client.calls.size).toBe(1);
  client.wait(1);
  expect(await call).toEqual(new Timeout({ afterMs: 5000 }));
  expect(client.asked).toEqual([]);
});

test("a client can replace the error of a call at its deadline", async () => {
  const givenUp = ({ node }: Asked, afterMs: number): Error =>
    new ChangeRefused({ reason: `${node} did not answer in ${afterMs} ms` });
  const client = started({ givenUp });
  const call = client.call("a", { deadlineMs: 300 });
  client.wait(250);
  client.wait(50);
  expect(await call).toEqual(new ChangeRefused({ reason: "2 did not answer in 300 ms" }));
});

test.each([Number.NaN, -1])("a deadline of %d ms is refused", async (deadlineMs) => {
  const client = started();
  expect(await client.call("a", { deadlineMs })).toBeInstanceOf(RangeError);
  expect([client.calls.size, client.ticking, client.asked]).toEqual([0, false, []]);
});

test("a late answer is ignored", async () => {
  const client = started();
  const late = client.call("a", { deadlineMs: 100 });
  client.wait(100);
  client.answer("a", "yes");
  expect(await late).toBeInstanceOf(Timeout);
  client.answer("b", "yes");
  const twice = client.call("c");
  client.answer("c", "first");
  client.answer("c", "second");
  expect(await twice).toBe("first");
  expect(client.wait(1000)).toEqual([]);
});

test("if the signal has fired before the call, no node is asked", async () => {
  const client = started();
  expect(await client.call("a", { signal: AbortSignal.abort("why") })).toEqual(
    new Cancelled({ reason: "why", mayTakeEffect: false }),
  );
  expect([client.calls.size, client.ticking, client.asked]).toEqual([0, false, []]);
});

test("a signal cancels only its own call, which is not sent again", async () => {
  const client = started();
  const controller = new AbortController();
  const call = client.call("a", { signal: controller.signal });
  void client.call("a");
  void client.call("b");
  expect(client.asked).toEqual(["a at 1", "a at 1", "b at 1"]);
  controller.abort("why");
  expect(await call).toEqual(new Cancelled({ reason: "why" }));
  expect(client.calls.named("a")).toHaveLength(1);
  expect(client.wait(250)).toEqual(["a at 2", "b at 2"]);
});

test("the signal has a listener only while one of its calls waits", async () => {
  const client = started();
  const { signal, listeners } = countedSignal();
  const calls = [
    client.call("a", { signal }),
    client.call("b", { signal, deadlineMs: 100 }),
    client.call("c", { signal }),
  ];
  expect(listeners()).toBe(1);
  client.answer("a", "yes");
  expect(listeners()).toBe(1);
  client.wait(100);
  expect(listeners()).toBe(1);
  client.calls.close();
  expect(listeners()).toBe(0);
  await Promise.all(calls);
});

test("closing a client fails all waiting calls, and later ones", async () => {
  const client = started({ mostUnderWay: 1 });
  const calls = [client.call("a"), client.call("b")];
  client.calls.close();
  expect(await Promise.all(calls)).toEqual([new Closed(), new Closed()]);
  expect(await client.call("c")).toEqual(new Closed());
  expect([client.calls.size, client.ticking, client.asked]).toEqual([0, false, ["a at 1"]]);
});

test("calls above the limit are refused until an earlier call has ended", async () => {
  const client = started();
  const calls = Array.from({ length: limits.clientCommands }, (_, index) => client.call(`${index}`));
  const refused = await client.call("one too many");
  expect(refused).toBeInstanceOf(Overloaded);
  expect(refused).toMatchObject({ mayTakeEffect: false });
  client.answer("7", "yes");
  expect(await calls[7]).toBe("yes");
  void client.call("room again");
  expect(client.asked.at(-1)).toBe("room again at 1");
});

test("only a limited number of calls is under way, in the order of the calls", () => {
  const client = started({ mostUnderWay: 2 });
  for (const name of ["a", "b", "c", "d"]) void client.call(name);
  expect(client.asked).toEqual(["a at 1", "b at 1"]);
  client.answer("b", "yes");
  expect(client.asked).toEqual(["a at 1", "b at 1", "c at 1"]);
  expect(client.wait(250)).toEqual(["a at 2", "c at 2"]);
});

test("a cancelled call makes room for the next one", () => {
  const client = started({ mostUnderWay: 1 });
  const controller = new AbortController();
  void client.call("a", { signal: controller.signal });
  void client.call("b");
  expect(client.asked).toEqual(["a at 1"]);
  controller.abort();
  expect(client.asked).toEqual(["a at 1", "b at 1"]);
});

test("a call that ends at its deadline makes room for the next one that has not expired", () => {
  const client = started({ mostUnderWay: 1 });
  for (const name of ["a", "b"]) void client.call(name, { deadlineMs: 100 });
  void client.call("c");
  expect(client.wait(100)).toEqual(["c at 1"]);
  expect(client.calls.size).toBe(1);
});
