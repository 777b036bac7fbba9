/**
 * Flow control for jobs, runs and steps. A limiter is a semaphore with its own queue, so what waits for it is in nobody else's way.
 *
 * A rate is a semaphore whose permits come back `perMs` after their attempts have begun. A token bucket would allow twice `max` in one
 * such time, and so would counting from the grant, because an attempt may begin much later.
 */
import { table, withColumns, type BuiltInContext, type TablesOf } from "@synod/machines/internal";
import { hasRate, partsOfLimit, rankOf, type Limit, type LimitKind, type Ticket } from "./ticket.ts";

/** A limiter that nobody uses has no row. */
export interface Limiter {
  readonly name: string;
  max: number;
  used: number;
  waiting: number;
  /** The last turn that it has given out. */
  turns: number;
}

/** Where the row with a ticket is. */
export interface TicketName {
  readonly queue: string;
  readonly id: string;
  readonly step?: string | undefined;
}

export interface Waiter extends TicketName {
  readonly limiter: string;
  readonly rank: number;
  readonly turn: number;
  readonly machine: string;
}

/** The permits of a rate that come back at a time. The earliest refill always has a timer. */
export interface Refill {
  readonly at: number;
  readonly limiter: string;
  readonly permits: number;
  readonly hasTimer: boolean;
}

export const limiterTables = {
  limiters: withColumns(table<Limiter>()({ key: "name" }), ["name", "max", "used", "waiting", "turns"]),
  waiters: withColumns(table<Waiter>()({ key: ["limiter", "rank", "turn"] }), [
    "limiter",
    "rank",
    "turn",
    "machine",
    "queue",
    "id",
    "step",
  ]),
  refills: withColumns(table<Refill>()({ key: ["at", "limiter"] }), ["at", "limiter", "permits", "hasTimer"]),
};

export type LimiterTables = TablesOf<typeof limiterTables>;

/** The machine that runs the command. It must have the commands `refill` and `grant`, which call those of its limiters. */
export interface TicketHolder {
  readonly machine: string;
  /** Opens the job, run or step, and passes its ticket to `change`. Then that asks for its next permit, or becomes ready. */
  readonly resume: (name: TicketName, change: (ticket: Ticket) => void) => void;
}

/** A command grants this many permits, or takes as many refills. A timer does the rest. */
const pageRows = 500;

/** The limiters during one command. `admit` gives free permits to those that wait, and `save` stores them. */
export class Limiters {
  readonly #tables: LimiterTables;
  readonly #context: BuiltInContext<"refill">;
  readonly #holder: TicketHolder;
  readonly #open = new Map<string, { readonly row: Limiter; readonly stored: Readonly<Limiter> | undefined }>();
  /** Those of other machines that have got a permit. */
  readonly #foreign: Waiter[] = [];
  #hasNewRefill = false;

  constructor(tables: LimiterTables, context: BuiltInContext<"refill">, holder: TicketHolder) {
    this.#tables = tables;
    this.#context = context;
    this.#holder = holder;
  }

  /** The `max` of a new ticket holds for all with its keys, so that a change need not wait for the backlog. */
  declare({ limits = [] }: Ticket): void {
    for (const limit of limits) this.#limiter(limit).max = limit[1];
  }

  /** Returns whether the ticket has the permits of its first `count` limits. Otherwise it waits for the next one. */
  acquire(ticket: Ticket, { queue, id, step }: TicketName, count = Infinity): boolean {
    if (ticket.limits === undefined) return true;
    if (ticket.turn !== undefined) return false;
    for (const limit of ticket.limits.slice(ticket.permits ?? 0, count)) {
      const limiter = this.#limiter(limit);
      if (limiter.waiting > 0 || limiter.used >= limiter.max) {
        const { machine } = this.#holder;
        const turn = (ticket.turn = ++limiter.turns);
        limiter.waiting += 1;
        this.#tables.waiters.put({
          limiter: limiter.name,
          rank: rankAt(limit, ticket),
          turn,
          machine,
          queue,
          id,
          step,
        });
        return false;
      }
      limiter.used += 1;
      ticket.permits = (ticket.permits ?? 0) + 1;
    }
    return true;
  }

  /** The ticket stops to wait, and gives back all permits but the first `kept`. */
  release(ticket: Ticket, kept = 0): void {
    const { limits, permits = 0, turn } = ticket;
    if (limits === undefined) return;
    const awaited = limits[permits];
    if (turn !== undefined && awaited !== undefined) {
      this.#tables.waiters.delete([awaited[0], rankAt(awaited, ticket), turn]);
      this.#limiter(awaited).waiting -= 1;
      ticket.turn = undefined;
    }
    for (const limit of limits.slice(kept, permits)) {
      const [name, , perMs] = limit;
      if (perMs === undefined) this.#limiter(limit).used -= 1;
      else this.#planRefill(name, this.#context.now + perMs, 1);
    }
    ticket.permits = Math.min(permits, kept);
  }

  /** An attempt has begun by now, or may have. The next one needs another permit of the rate. */
  spend(ticket: Ticket): void {
    if (hasRate(ticket)) this.release(ticket, (ticket.limits?.length ?? 0) - 1);
  }

  /** The timer of the refills. */
  refill(): void {
    const { refills } = this.#tables;
    let left = pageRows;
    for (const { at, limiter, permits } of refills.rows({ to: this.#context.now + 1 })) {
      refills.delete([at, limiter]);
      this.#limiter([limiter, 0]).used -= permits;
      if (--left === 0) break;
    }
    this.#setTimer(true);
  }

  admit(): void {
    const { waiters } = this.#tables;
    let left = pageRows;
    for (const { row: limiter } of this.#open.values()) {
      if (!mayAdmit(limiter)) continue;
      for (const waiter of left === 0 ? [] : waiters.rows([limiter.name])) {
        waiters.delete([limiter.name, waiter.rank, waiter.turn]);
        limiter.waiting -= 1;
        limiter.used += 1;
        if (waiter.machine === this.#holder.machine) this.grant(waiter);
        else this.#foreign.push(waiter);
        if (--left === 0 || !mayAdmit(limiter)) break;
      }
      if (mayAdmit(limiter)) this.#planRefill(limiter.name, this.#context.now, 0);
    }
  }

  /** Gives a ticket of this machine the permit that its limiter has counted for it. */
  grant(name: TicketName): void {
    this.#holder.resume(name, (ticket) => {
      ticket.turn = undefined;
      ticket.permits = (ticket.permits ?? 0) + 1;
    });
  }

  /** It may run a command of another machine, so all else must be stored before. */
  save(): void {
    const { limiters } = this.#tables;
    for (const { row, stored } of this.#open.values()) {
      if (row.used + row.waiting > 0) limiters.put(row);
      else if (stored !== undefined) limiters.delete(row.name);
    }
    this.#open.clear();
    if (this.#hasNewRefill) this.#setTimer(false);
    if (this.#foreign.length === 0) return;
    for (const [machine, granted] of Map.groupBy(this.#foreign.splice(0), (waiter) => waiter.machine))
      this.#context.machineByName({ machine, version: 0 }).call("grant", granted, () => undefined);
  }

  #limiter([name, max]: Limit): Limiter {
    const known = this.#open.get(name);
    if (known !== undefined) return known.row;
    const stored = this.#tables.limiters.get(name);
    const row = { ...(stored ?? { name, max, used: 0, waiting: 0, turns: 0 }) };
    this.#open.set(name, { row, stored });
    return row;
  }

  #planRefill(limiter: string, at: number, permits: number): void {
    const { refills } = this.#tables;
    const { permits: before = 0, hasTimer = false } = refills.get([at, limiter]) ?? {};
    refills.put({ at, limiter, permits: before + permits, hasTimer });
    this.#hasNewRefill = true;
  }

  /** @param hasRung whether the timers of refills that are due may have run */
  #setTimer(hasRung: boolean): void {
    const { refills } = this.#tables;
    const first = refills.rows().next().value;
    this.#hasNewRefill = false;
    const { now, after } = this.#context;
    if (first === undefined || (first.hasTimer && (first.at > now || !hasRung))) return;
    refills.put({ ...first, hasTimer: true });
    after(Math.max(0, first.at - now)).refill(undefined);
  }
}

/** What operators see of a limiter that something waits for. */
export interface LimiterSummary {
  readonly kind: LimitKind | "";
  readonly key: string;
  readonly waiting: number;
}

/** It names the first limiters, and adds up the others. The keys of jobs are often names of people, so they are among the others. */
export function limiterSummaries({ limiters, waiters }: LimiterTables, maxNamed: number): LimiterSummary[] {
  const named: LimiterSummary[] = [];
  for (const kind of ["rate", "runs", "concurrency"] as const) {
    for (let from = `${kind} `; named.length < maxNamed;) {
      const name = waiters.rows({ from, to: `${kind}!` }).next().value?.limiter;
      if (name === undefined) break;
      if (name.isWellFormed()) named.push({ ...partsOfLimit(name), waiting: limiters.get(name)?.waiting ?? 0 });
      from = `${name}\0`;
    }
  }
  const others = named.reduce((rest, { waiting }) => rest - waiting, waiters.count());
  return others === 0 ? named : [...named, { kind: "", key: "", waiting: others }];
}

function mayAdmit({ used, max, waiting }: Limiter): boolean {
  return waiting > 0 && used < max;
}

/** Jobs with one key keep the order in which they were added, whatever their priorities. */
function rankAt([name]: Limit, ticket: Ticket): number {
  return name.startsWith("key ") ? 0 : rankOf(ticket);
}
