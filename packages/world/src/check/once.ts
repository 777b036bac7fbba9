/**
 * Checks that every acknowledged command survives and runs once. The chosen log determines which requests run (see
 * sessions.ts). This checker compares that with the commands that the replicas passed to their state machines and with
 * their answers. It also compares the requests and answers of the clients, command by command, whatever number a
 * request had.
 */
import { limits, type Value } from "@synod/protocol";
import { ReplyReader } from "@synod/replica";
import { crc32c, DecodeError } from "@synod/wire";
import type { Report } from "../base/violation.ts";
import { SessionModel, type ExecutedBy, type RequestRun, type SlotEffect } from "./sessions.ts";
import { CommandSum, refusedAnswer, type AppliedSlot } from "./watched-machine.ts";

/** The record of a command. Commands with the same bytes share one record. */
interface CommandRecord {
  /** How often clients requested the command, how often it has run, and how often a client got the answer. */
  asked: number;
  ran: number;
  told: number;
  lastRun: RequestRun | undefined;
  /** Checksums of the answers. */
  answers: Set<number> | "unknown";
}

/** The effect of a slot, and the commands that each replica must run for it. */
interface Expected extends SlotEffect {
  readonly commands: CommandSum;
}

export class OnceChecker {
  readonly #report: Report;
  readonly #model: SessionModel;
  readonly #expected = new Map<number, Expected>();
  readonly #commands = new Map<number, CommandRecord>();
  readonly #replies = new ReplyReader();
  /** The number of requests that were chosen again after they had run. */
  repeated = 0;

  /** @param mostSessions how many sessions the replicas remember */
  constructor(report: Report, mostSessions: number = limits.sessions) {
    this.#report = report;
    this.#model = new SessionModel(mostSessions);
  }

  /** How many sessions the replicas had to forget because there were too many. */
  get forgottenSessions(): number {
    return this.#model.forgotten;
  }

  /** Also follows the requests that executors run. */
  followExecutors(executedBy: ExecutedBy): void {
    this.#model.executedBy = executedBy;
  }

  /** A client asks for a command. */
  asks(command: Uint8Array): void {
    this.#record(command).asked += 1;
  }

  /** A client receives the answer to its command. */
  isTold(command: Uint8Array, answer: Uint8Array): void {
    const record = this.#record(command);
    record.told += 1;
    if (record.told > record.ran) {
      this.#report("once", `clients got ${record.told} answers to a command that has run ${times(record.ran)}`);
    } else if (record.answers !== "unknown" && !record.answers.has(crc32c(answer))) {
      this.#report("once", `a client got another answer than its command gave, ${showLast(record)}`);
    }
  }

  /** The value of the next slot is chosen. @returns the requests that run in it */
  chosen(slot: number, value: Value): readonly RequestRun[] {
    let effect: SlotEffect = { runs: [], repeated: [], executed: [] };
    try {
      effect = this.#model.apply(slot, value);
    } catch (failure) {
      if (!(failure instanceof DecodeError)) throw failure;
      this.#report("validity", `slot ${slot} holds no requests: ${failure.message}`);
    }
    const commands = new CommandSum();
    for (const run of effect.runs) {
      for (const command of run.commands) {
        commands.add(command);
        // No client has requested commands that were due. Running them twice is harmless.
        if (run.session !== 0) this.#runs(run, this.#record(command));
      }
    }
    for (const { run, before } of effect.executed) {
      if (before !== undefined) this.#report("once", `${show(before)}, and again at slot ${slot}`);
      for (const command of run.commands) this.#runs(run, this.#record(command));
      this.#knowAnswers(run);
    }
    this.#expected.set(slot, { ...effect, commands });
    this.repeated += effect.repeated.length;
    return effect.runs;
  }

  /** A replica has applied a slot. Its state machine must have received exactly the commands that run in this slot. */
  applied(node: number, slot: number, applied: AppliedSlot): void {
    const expected = this.#expected.get(slot);
    if (expected === undefined) return;
    const { runs, repeated, commands } = expected;
    // When the replies to a request become too large, its remaining commands are refused without running.
    if (applied.replyBytes >= limits.answerBytes) return this.#cannotTell(runs);
    if (!commands.equals(applied.commands)) {
      const before = repeated.map((run) => `; ${show(run)} before`).join("");
      const here = runs.length === 0 ? "no request runs" : runs.map(show).join(" and ");
      const ran = `node ${node} runs ${applied.commands.count} commands at slot ${slot}`;
      this.#report("once", `${ran}, by the chosen log ${here} with ${commands.count}${before}`);
      return;
    }
    this.#takeAnswers(runs, applied.answers);
  }

  /** A replica answers a client. */
  responds(node: number, bytes: Uint8Array): void {
    const reply = this.#replies.read(bytes);
    switch (reply.kind) {
      case "opened":
        if (this.#model.opened(reply.nonce, reply.session)) return;
        return this.#report("sessions", `node ${node} gives out session ${reply.session}, which is not the client's`);
      case "done":
        return this.#answersRequest(node, reply.session, reply.sequence);
      case "expired":
        if (!this.#model.isOpen(reply.session)) return;
        return this.#report("sessions", `node ${node} has forgotten session ${reply.session}`);
      case "closed":
        if (!this.#model.isOpen(reply.session)) return;
        return this.#report("sessions", `node ${node} says that session ${reply.session} is closed, and it is open`);
      case "outOfOrder":
      case "read":
      // A halted replica gives no other answers. The check for progress makes sure that the others continue.
      case "halted":
        return;
    }
  }

  #runs(run: RequestRun, record: CommandRecord): void {
    record.ran += 1;
    if (record.ran > record.asked) {
      const before = record.ran > 1 ? `: ${showLast(record)}, then ${show(run)}` : `: ${show(run)}`;
      this.#report("once", `a command that was asked for ${times(record.asked)} runs ${times(record.ran)}${before}`);
    }
    record.lastRun = run;
  }

  #takeAnswers(runs: readonly RequestRun[], answers: readonly number[]): void {
    let at = 0;
    for (const run of runs) {
      const own = answers.slice(at, at + run.commands.length);
      at += run.commands.length;
      if (run.answers !== undefined) continue;
      run.answers = own;
      this.#knowAnswers(run);
    }
  }

  #knowAnswers({ commands, answers }: RequestRun): void {
    for (const [index, command] of commands.entries()) {
      const answer = answers?.[index];
      const { answers: known } = this.#record(command);
      if (answer !== undefined && known !== "unknown") known.add(answer);
    }
  }

  #cannotTell(runs: readonly RequestRun[]): void {
    for (const { commands } of runs) for (const command of commands) this.#record(command).answers = "unknown";
  }

  #answersRequest(node: number, session: number, sequence: number): void {
    const run = this.#model.run(session, sequence);
    const which = `node ${node} answers session ${session} request ${sequence}`;
    if (run === undefined) return this.#report("once", `${which}, which does not run in the chosen log`);
    const { answers } = run;
    if (answers === undefined) return;
    let told = 0;
    let differs = false;
    const compare = (index: number, answer: number): void => {
      told += 1;
      differs ||= answers[index] !== answer;
    };
    this.#replies.visit({
      reply: (index, reply) => compare(index, crc32c(reply.raw(reply.remaining, "reply"))),
      refused: (index) => compare(index, refusedAnswer),
    });
    if (differs || told !== answers.length)
      this.#report("once", `${which} differently than when it ran at slot ${run.slot}`);
  }

  #record(command: Uint8Array): CommandRecord {
    // Commands with the same key are counted together. This could only hide a mistake that affects both.
    const key = crc32c(command) * 2 ** 20 + (command.length % 2 ** 20);
    let record = this.#commands.get(key);
    if (record === undefined) {
      record = { asked: 0, ran: 0, told: 0, lastRun: undefined, answers: new Set() };
      this.#commands.set(key, record);
    }
    return record;
  }
}

function show({ slot, session, sequence }: RequestRun): string {
  return `session ${session} request ${sequence} ran at slot ${slot}`;
}

function showLast({ lastRun }: CommandRecord): string {
  return lastRun === undefined ? "never run" : show(lastRun);
}

function times(count: number): string {
  return count === 1 ? "once" : `${count} times`;
}
