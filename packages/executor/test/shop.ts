/** A machine with tables, as users write it. */
import { defineMachine, table } from "@synod/machines";
import { z } from "zod";

export const Customer = z.object({ id: z.string(), email: z.string().optional(), name: z.string() });
export const Order = z.object({
  id: z.string(),
  customer: z.string(),
  at: z.number(),
  status: z.enum(["new", "paid"]).default("new"),
});
export const runs = { history: 0, unpaid: 0, customer: 0 };

export const shop = defineMachine(import.meta, {
  name: "shop",
  version: 1,
  tables: {
    customers: table(Customer, { key: "id", unique: { byEmail: ["email"] } }),
    orders: table(Order, { key: "id", indexes: { byCustomer: ["customer", "at"], byStatus: ["status", "at"] } }),
  },
  commands: {
    join: ({ customers }, customer: z.input<typeof Customer>) => customers.insert(customer),
    place({ orders }, all: readonly z.input<typeof Order>[]) {
      for (const order of all) orders.insert(order);
    },
    pay: ({ orders }, id: string) => orders.update(id, { status: "paid" }),
    cancel: ({ orders }, id: string) => orders.delete(id),
  },
  queries: {
    customer: ({ customers }, email: string) => (runs.customer++, customers.byEmail.get([email])),
    history: ({ orders }, { customer, after }: { customer: string; after?: string | undefined }) => (
      runs.history++,
      orders.byCustomer.page([customer], { reverse: true, limit: 2, after })
    ),
    unpaid: ({ orders }) => (runs.unpaid++, orders.byStatus.count(["new"])),
  },
});
