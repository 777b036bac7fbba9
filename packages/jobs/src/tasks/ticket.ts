/** What a job, a run or a step needs of the limiters, and what it has got. These are fields of its own row. */
import { requireText, requireWhole, type FlowOptions } from "@synod/machines/internal";

/** The name begins with the kind. Only a rate has a time. */
export type Limit = readonly [name: string, max: number, perMs?: number];

/** `key` is that of a job. Runs have `concurrency` of their own, or they could take all permits that their steps need. */
export type LimitKind = "key" | "concurrency" | "runs" | "rate";

export interface Ticket {
  /** It gets their permits in this order, so no two tickets can wait for each other. A rate is the last. */
  limits?: readonly Limit[] | undefined;
  /** The number of limits whose permits it has. */
  permits?: number | undefined;
  /** Its number among those that wait for the next limit. */
  turn?: number | undefined;
  priority?: number | undefined;
}

/** The limit that a job, a run or a step waits for. */
export interface AwaitedLimit {
  readonly kind: "key" | "concurrency" | "rate";
  readonly key: string;
}

export const ticketColumns = ["limits", "permits", "turn", "priority"] as const;

const maxPermits = 1_000_000;
const maxPriority = 1_000_000_000;

/** Undefined if the options ask for nothing. @throws TypeError, RangeError */
export function ticketOf(
  { concurrency, rate, priority }: FlowOptions,
  kind: "concurrency" | "runs" = "concurrency",
): Ticket | undefined {
  if (concurrency === undefined && rate === undefined && priority === undefined) return undefined;
  const limits: Limit[] = [];
  if (concurrency !== undefined) {
    requireLimit("concurrency", concurrency, ["key", "max"]);
    limits.push([nameOf(kind, concurrency.key), concurrency.max]);
  }
  if (rate !== undefined) {
    requireLimit("rate", rate, ["key", "max", "perMs"]);
    requireWhole("rate.perMs", rate.perMs, 1);
    limits.push([nameOf("rate", rate.key), rate.max, rate.perMs]);
  }
  if (priority !== undefined) requireWhole("priority", priority, -maxPriority, maxPriority);
  return { limits: limits.length === 0 ? undefined : limits, priority };
}

/** Jobs with the same key have a concurrency of one. */
export function limitOfKey(queue: string, key: string): Limit {
  return [nameOf("key", JSON.stringify([queue, key])), 1];
}

/** The key of a job. */
export function keyOf({ limits }: Readonly<Ticket>): string | undefined {
  const first = limits?.[0] && partsOfLimit(limits[0][0]);
  return first?.kind === "key" ? JSON.parse(first.key)[1] : undefined;
}

export function partsOfLimit(name: string): { readonly kind: LimitKind; readonly key: string } {
  const space = name.indexOf(" ");
  // `nameOf` has made it.
  return { kind: name.slice(0, space) as LimitKind, key: name.slice(space + 1) };
}

export function awaitedLimitOf(ticket: Readonly<Ticket>): AwaitedLimit | undefined {
  const limit = ticket.turn === undefined ? undefined : ticket.limits?.[ticket.permits ?? 0];
  if (limit === undefined) return undefined;
  const { kind, key } = partsOfLimit(limit[0]);
  return { kind: kind === "runs" ? "concurrency" : kind, key: (kind === "key" ? keyOf(ticket) : undefined) ?? key };
}

export function hasRate({ limits }: Readonly<Ticket>): boolean {
  return limits?.at(-1)?.[2] !== undefined;
}

/** Sorts a higher priority first. */
export function rankOf({ priority = 0 }: Readonly<Ticket>): number {
  return 0 - priority;
}

function nameOf(kind: LimitKind, key: string): string {
  return `${kind} ${key}`;
}

function requireLimit(option: string, limit: NonNullable<FlowOptions["concurrency"]>, fields: readonly string[]): void {
  if (typeof limit !== "object" || limit === null || Object.keys(limit).some((field) => !fields.includes(field)))
    throw new TypeError(`${option}: expected { ${fields.join(", ")} }`);
  requireText(`${option}.key`, limit.key);
  requireWhole(`${option}.max`, limit.max, 1, maxPermits);
}
