/**
 * Determines from the chosen log which request of a client runs in which slot. It follows the rule instead of the
 * replicas' code: a session runs its requests in the order of their sequence numbers, each once, but not those that the
 * client has cancelled or that follow the end of the session (Ongaro, *Consensus: Bridging Theory and Practice* 2014,
 * §6.3). When there are too many sessions, the one that was used longest ago ends.
 */
import type { Value } from "@synod/protocol";
import { crc32c } from "@synod/wire";
import { readEntries, type ChosenEntry } from "./entries.ts";
import { refusedAnswer } from "./watched-machine.ts";

/** A request that runs, or commands that were due. Those belong to no session, and their session is 0. */
export interface RequestRun {
  readonly slot: number;
  readonly session: number;
  readonly sequence: number;
  readonly commands: readonly Uint8Array[];
  /** Checksums of the state machine's answers; undefined until a replica has applied the slot. */
  answers: readonly number[] | undefined;
}

/** A request that an executor has run. The log has only its writes and replies. */
export interface ExecutedRequest extends Pick<RequestRun, "session" | "sequence" | "commands"> {
  readonly acknowledged: number;
  /** Undefined for a command that was refused. */
  readonly replies: readonly (Uint8Array | undefined)[];
}

/** Returns the requests that take effect with a chosen command that was due. */
export type ExecutedBy = (slot: number, command: Uint8Array) => readonly ExecutedRequest[];

/** The effect of a slot. */
export interface SlotEffect {
  readonly runs: readonly RequestRun[];
  /** Requests in this slot that had run before. */
  readonly repeated: readonly RequestRun[];
  /** Requests of executors, with their earlier run if they had one. */
  readonly executed: readonly { readonly run: RequestRun; readonly before: RequestRun | undefined }[];
}

interface Session {
  /** The sequence number of the next request. */
  next: number;
  isOpen: boolean;
  /** The requests that have run, by sequence number. */
  readonly runs: Map<number, RequestRun>;
}

export class SessionModel {
  readonly #mostOpen: number;
  readonly #sessions = new Map<number, Session>();
  /** The open sessions in the order of their last use. */
  readonly #used = new Set<number>();
  /** The sessions that a client opened, by the number that it gave to its request for a session. */
  readonly #openings = new Map<number, Set<number>>();

  /** @param mostOpen how many sessions the replicas remember */
  constructor(mostOpen: number) {
    this.#mostOpen = mostOpen;
  }

  /** How many sessions were forgotten because there were too many. */
  forgotten = 0;
  executedBy: ExecutedBy | undefined;

  isOpen(session: number): boolean {
    return this.#sessions.get(session)?.isOpen === true;
  }

  opened(nonce: number, session: number): boolean {
    return this.#openings.get(nonce)?.has(session) === true;
  }

  run(session: number, sequence: number): RequestRun | undefined {
    return this.#sessions.get(session)?.runs.get(sequence);
  }

  /** Takes the value of the next slot. @throws DecodeError when it does not consist of entries */
  apply(slot: number, value: Value): SlotEffect {
    const runs: RequestRun[] = [];
    const repeated: RequestRun[] = [];
    const executed: SlotEffect["executed"][number][] = [];
    for (const entry of readEntries(value)) {
      if (entry.kind === "open") this.#open(entry.nonce);
      else if (entry.kind === "request") this.#request(slot, entry, runs, repeated);
      else if (entry.kind === "close") this.#close(entry.session);
      else if (entry.kind === "due") {
        runs.push({ slot, session: 0, sequence: 0, commands: entry.commands, answers: undefined });
        const requests = entry.commands.flatMap((command) => this.executedBy?.(slot, command) ?? []);
        for (const request of requests) executed.push(this.#executed(slot, request));
      }
    }
    return { runs, repeated, executed };
  }

  /** It takes effect even if its session has ended meanwhile. */
  #executed(slot: number, request: ExecutedRequest): SlotEffect["executed"][number] {
    const { session: id, sequence, acknowledged, commands, replies } = request;
    const answers = replies.map((reply) => (reply === undefined ? refusedAnswer : crc32c(reply)));
    const run = { slot, session: id, sequence, commands, answers };
    const session = this.#sessions.get(id);
    const before = session?.runs.get(sequence);
    if (this.#used.delete(id)) this.#used.add(id);
    if (session !== undefined) session.next = Math.max(session.next, acknowledged, sequence + 1);
    session?.runs.set(sequence, run);
    return { run, before };
  }

  #open(nonce: number): void {
    const session = this.#sessions.size + 1;
    this.#sessions.set(session, { next: 1, isOpen: true, runs: new Map() });
    this.#used.add(session);
    const [oldest] = this.#used;
    if (this.#used.size > this.#mostOpen && oldest !== undefined) {
      this.#close(oldest);
      this.forgotten += 1;
    }
    const opened = this.#openings.get(nonce);
    if (opened === undefined) this.#openings.set(nonce, new Set([session]));
    else opened.add(session);
  }

  #close(id: number): void {
    const session = this.#sessions.get(id);
    if (session !== undefined) session.isOpen = false;
    this.#used.delete(id);
  }

  #request(
    slot: number,
    request: Extract<ChosenEntry, { readonly kind: "request" }>,
    runs: RequestRun[],
    repeated: RequestRun[],
  ): void {
    const { session: id, sequence, acknowledged, commands } = request;
    const session = this.#sessions.get(id);
    if (session?.isOpen !== true) return;
    this.#used.delete(id);
    this.#used.add(id);
    session.next = Math.max(session.next, acknowledged);
    if (sequence === session.next) {
      const run = { slot, session: id, sequence, commands, answers: undefined };
      session.runs.set(sequence, run);
      session.next += 1;
      runs.push(run);
      return;
    }
    const before = session.runs.get(sequence);
    if (before !== undefined) repeated.push(before);
  }
}
