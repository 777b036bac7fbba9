/** The code that wrote `released/format-6`. It must not change. */
import { defineMachine, table } from "@synod/machines";
import type { Cluster } from "../src/index.ts";

interface Note {
  readonly id: number;
  readonly folder: string;
  readonly text: string;
}

export const notes = defineMachine(import.meta, {
  name: "notes",
  version: 1,
  initial: () => ({ count: 0 }),
  tables: { notes: table<Note>()({ key: "id", indexes: { byFolder: ["folder"] } }) },
  commands: {
    add(state, { folder, count, length }: { folder: string; count: number; length: number }) {
      for (let left = count; left > 0; left--) {
        state.count += 1;
        state.notes.insert({ id: state.count, folder, text: String(state.count).padEnd(length, ".") });
      }
    },
    remove: (state, id: number) => state.notes.delete(id),
    removeLater: (_state, { id, delayMs }: { id: number; delayMs: number }, { after }) => after(delayMs).remove(id),
  },
  queries: {
    note: (state, id: number) => state.notes.get(id),
    count: (state, folder: string) => state.notes.byFolder.count([folder]),
    added: ({ count }) => count,
  },
});

export const dayMs = 86_400_000;

/** `pay` is the function of a step. */
export function defineOrders(cluster: Cluster, pay: (id: string) => string) {
  const parcels = cluster.workflow("parcel", (run) => run.waitFor("delivered"));
  const orders = cluster.workflow("order", async (run, input: unknown) => {
    const reserved = await run.step("reserve", () => "x".repeat(1100));
    if (input === "sleep") await run.sleep(dayMs);
    const delivered =
      input === "child" ? await (await run.start(parcels, undefined, { id: "parcel" })).result() : undefined;
    return [reserved.length, await run.step("pay", () => pay(run.id), { attempts: 1 }), delivered];
  });
  return { orders, parcels };
}

export const oneAtATime = { concurrency: { key: "chats", max: 1 }, tags: { tenant: "acme" } };

export function defineChats(cluster: Cluster) {
  return cluster.workflow("chat", async (run) => {
    const message = await run.waitFor("message");
    await run.step("answer", ({ emit }) => emit(message), { rate: { key: "model", max: 3, perMs: dayMs } });
    return message === "bye" ? undefined : run.continueWith();
  });
}
