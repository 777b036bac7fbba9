/** The types of `schedule`. `npm run types:all` checks this file; it is never run. */
import type { Run, ScheduledRun, ScheduleHandler, ScheduleOptions } from "@synod/client";
import { scheduleOf } from "@synod/client/effect";
import { testCluster } from "@synod/client/testing";
import * as Effect from "effect/Effect";

const cluster = testCluster();
const rule = { everyMs: 1000 };
const flow = <Input>() => cluster.workflow("flow", (_: Run, input: Input) => input);
const billing = flow<{ tenant: string; plans: ("free" | "paid")[]; scheduledAt: Date }>();
const input = { tenant: "acme", plans: [] };

export async function fitting(options: ScheduleOptions, handler: ScheduleHandler): Promise<void> {
  const withoutInput = cluster.workflow("plain", () => 1);
  await cluster.schedule("a", options, handler);
  await cluster.schedule("a", rule, ({ scheduledAt }) => scheduledAt.getTime());
  await cluster.schedule("a", options, flow<{ scheduledAt: Date }>());
  await cluster.schedule("a", rule, withoutInput);
  await cluster.schedule("a", rule, flow<void>());
  await cluster.schedule("a", rule, flow<{ scheduledAt?: Date; tenant?: string } | undefined>());
  await cluster.schedule("a", { ...rule, input }, cluster.workflow("untyped"));
  await cluster.schedule("a", { ...rule, input }, flow<{ tenant: string }>());
  await cluster.schedule("a", { ...rule, input: { tenant: "acme", plans: ["paid"] } }, billing);
}

export async function refused(): Promise<void> {
  // @ts-expect-error the input is missing
  await cluster.schedule("a", rule, billing);
  // @ts-expect-error a field has another type
  await cluster.schedule("a", { ...rule, input: { tenant: 1, plans: [] } }, billing);
  // @ts-expect-error scheduledAt is a Date
  await cluster.schedule("a", rule, flow<{ scheduledAt: string }>());
  // @ts-expect-error the input is an object
  await cluster.schedule("a", rule, flow<string>());
  // @ts-expect-error a run gets no signal
  await cluster.schedule("a", rule, flow<ScheduledRun>());
}

export const effects = [
  scheduleOf(cluster, "a", rule, ({ scheduledAt }) => Effect.log(scheduledAt.getTime())),
  scheduleOf(cluster, "a", { ...rule, input }, billing),
  // @ts-expect-error the input is missing
  scheduleOf(cluster, "a", rule, billing),
];
