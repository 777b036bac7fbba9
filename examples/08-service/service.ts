// One of three instances of a shop for tickets. Each runs the same command, with its port and its provider of payments:
// SYNOD_PEERS=a.example,b.example,c.example SYNOD_SECRET_FILE=secret SYNOD_DATA=data node service.ts 8001 https://pay.example
import { createServer } from "node:http";
import { defineMachine, FinalError, InvalidInput, joinCluster, RunCancelled, table } from "synod";
import type { Run, StepAttempt } from "synod";

const [port, provider] = process.argv.slice(2);
export const seats = defineMachine(import.meta, {
  name: "seats",
  version: 1,
  initial: () => new Set<string>(),
  commands: {
    hold(taken, seat: string) {
      if (taken.has(seat)) return false;
      taken.add(seat);
      return true;
    },
    release: (taken, seat: string) => taken.delete(seat),
  },
  queries: { taken: (taken) => [...taken] },
});

type Order = { id: string; customer: string; seat: string; at: number; status: string };

/** The seats fit into memory. The orders only grow, so they are in a table, which is on disk. */
export const shop = defineMachine(import.meta, {
  name: "shop",
  version: 1,
  tables: { orders: table<Order>()({ key: "id", indexes: { byCustomer: ["customer", "at"] } }) },
  commands: {
    place({ orders }, order: Pick<Order, "id" | "customer" | "seat">, { now, workflow }) {
      if (orders.get(order.id)) return;
      orders.insert({ ...order, at: now, status: "open" });
      workflow("checkout").start(order.seat, { id: order.id }); // both happen, or neither
    },
    settle({ orders }, { id, status }: Pick<Order, "id" | "status">) {
      if (orders.get(id)) orders.update(id, { status });
    },
  },
  queries: {
    history: ({ orders }, { customer, after }: { customer: string; after: string | undefined }) =>
      orders.byCustomer.page([customer], { reverse: true, limit: 20, after }),
  },
});

/** A step may run again after a crash. The provider recognises that by the key. */
const post = (path: string) => async (attempt: StepAttempt) => {
  const headers = { "idempotency-key": attempt.key };
  const response = await fetch(`${provider}/${path}`, { method: "POST", headers, signal: attempt.signal });
  if (response.status === 402) throw new FinalError("the card was declined");
  if (!response.ok) throw new Error(`${path}: the provider has answered ${response.status}`);
  return response.text();
};

/** The provider voids the ticket, and returns what it still has of the order's money. */
const refund = (run: Run) => run.step("refund", post(`refund/${run.id}`)).then(() => "refunded");

async function chargeAndShip(run: Run): Promise<string> {
  try {
    await run.step("charge", post(`charge/${run.id}`), { attempts: 10, timeoutMs: 30_000 });
  } catch (error) {
    if (error instanceof FinalError) return "declined";
    throw error; // it may be charged
  }
  if (!(await run.waitFor("confirmed", { timeoutMs: 900_000 }))) return refund(run);
  await run.sleep(1000); // as durable as a sleep of a month
  await run.step("ship", post(`ship/${run.id}`));
  return "shipped";
}

async function sell(run: Run, seat: string): Promise<string> {
  if (!(await run.call(seats).hold(seat))) return "sold out";
  const end = await chargeAndShip(run).catch((error) => {
    if (error instanceof RunCancelled) return refund(run);
    throw error; // the run fails, keeps its seat, and can be retried
  });
  if (end !== "shipped") await run.call(seats).release(seat);
  return end;
}

const cluster = await joinCluster({ machines: [seats, shop] });
const orders = cluster.clientOf(shop);
const checkout = cluster.workflow("checkout", async (run, seat: string) => {
  const status = await sell(run, seat);
  await run.call(shop).settle({ id: run.id, status });
  return status;
});

/**
 * /order/ID/SEAT/CUSTOMER, /confirm/ID and /cancel/ID. Any instance serves any order, and a request can be repeated.
 * /history/CUSTOMER gives the newest orders as { rows, next }, and /history/CUSTOMER/NEXT those before them.
 */
async function serve(path: string): Promise<unknown> {
  const [, action, id = "", ...rest] = path.split("/");
  const [seat = "", customer = "guest"] = rest;
  if (action === "history") return JSON.stringify(await orders.history({ customer: id, after: rest[0] }));
  if (action === "order") await orders.place({ id, customer, seat });
  if (action === "confirm") await checkout.signal(id, "confirmed");
  if (action === "cancel") await checkout.cancel(id);
  const run = await checkout.get(id);
  return run?.result ?? run?.state ?? "unknown";
}

const server = createServer(({ url = "/" }, response) => {
  serve(url).then(
    (answer) => response.end(String(answer)),
    (error) => response.writeHead(error instanceof InvalidInput ? 400 : 503).end(String(error)),
  );
}).listen(Number(port), "127.0.0.1", () => console.log("listening at", server.address()));
process.once("SIGTERM", async () => {
  await server[Symbol.asyncDispose]();
  await cluster.close(); // the other instances continue its runs at once
});
