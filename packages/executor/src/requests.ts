/** Runs the requests of clients, and the timers that are due. */
import { CallAborted, machineCallKind, readCallName, type MachineCall } from "@synod/machines/internal";
import type { FailedTimer } from "@synod/machines/internal";
import { beginDone, EntryHeader, messageOf, RefusalError, utf8, utf8Text } from "@synod/replica/internal";
import { readValue } from "@synod/values/internal";
import { ByteReader, ByteWriter, crc32c, DecodeError } from "@synod/wire";
import type { Commands } from "./commands.ts";
import { writeReply } from "./batches/items.ts";
import type { Machines, Running } from "./machines.ts";
import { writeAnswer, writeError } from "./outcome.ts";
import { timerShare, type Quota } from "./quota.ts";
import { replyWith } from "./replies.ts";
import type { Invocations } from "./invocations.ts";
import { Transaction } from "./transaction.ts";
import { commandInvocation, invocationKind, type Invocation } from "./turn.ts";

/** A command, the name of a machine to remove, or why the bytes are neither. */
export type Call = MachineCall | string | DecodeError;

export function isCommand(call: Call): call is MachineCall {
  return typeof call !== "string" && !(call instanceof DecodeError);
}

export interface Request {
  readonly header: EntryHeader;
  readonly calls: readonly Call[];
}

/** The dispatcher has checked that it is a complete entry. */
export function readRequest(entry: Uint8Array): Request {
  const header = new EntryHeader();
  const all = new ByteReader(entry, 4);
  const one = new ByteReader(entry);
  header.read(all);
  const calls: Call[] = [];
  for (let at = header.commandsStart; at < header.commandsEnd; at = one.endOffset) {
    one.resetWithin(all, at + 4, at + 4 + all.numbers.getUint32(at, true));
    calls.push(readCall(one));
  }
  return { header, calls };
}

function readCall(call: ByteReader): Call {
  try {
    const kind = call.u8("kind");
    if (kind === machineCallKind.removal) return utf8Text(call.text("machine"));
    if (kind !== machineCallKind.command) return new RefusalError("a request for machines cannot have other commands");
    const { machine, version, name } = readCallName(call);
    return { machine, version, name, input: readValue(call) };
  } catch (failure) {
    if (failure instanceof DecodeError) return failure;
    // Such as the SyntaxError of a malformed text.
    return new RefusalError(messageOf(failure));
  }
}

const maxOverdue = 2;

export interface RequestParts {
  readonly machines: Machines;
  readonly commands: Commands;
  readonly invocations: Invocations;
  readonly quota: Quota;
  readonly notify: (notice: string) => void;
}

export class Requests {
  readonly #parts: RequestParts;
  readonly #reply = new ByteWriter();
  /** The calls of this request that have exceeded the time limit. */
  #overdue: MachineCall[] = [];
  /** The size of all rows before the present command. */
  #rowBytes = 0;

  constructor(parts: RequestParts) {
    this.#parts = parts;
  }

  /** Runs the calls, and adds their reply to the batch. */
  run({ header, calls }: Request, batch: ByteWriter): void {
    const { session, sequence, count } = header;
    const reply = this.#reply;
    beginDone(reply, session, sequence, count);
    this.#overdue = [];
    calls.forEach((call, index) =>
      replyWith(reply, () => this.#call(call, commandInvocation(session, sequence, index))),
    );
    writeReply(batch, header, reply.view());
  }

  runTimer(running: Running, id: number): void {
    const { commands } = this.#parts;
    const { name, timers } = running.data;
    const { command, input } = timers.get(id);
    let commit: () => void;
    try {
      commit = this.#invoke([invocationKind.timer, crc32c(utf8(name)), id], name, command, () => {
        const transaction = new Transaction();
        timers.delete(id);
        commands.run(transaction, running, command, input);
        return this.#prepare(transaction, name, command, timerShare);
      });
    } catch (failure) {
      const transaction = new Transaction();
      // The command may have changed its input.
      const timer = { machine: name, id, command, input: timers.get(id).input, failure };
      timers.delete(id);
      const notice = this.#keep(transaction, timer);
      commit = transaction.prepare(() => undefined);
      this.#parts.notify(notice);
    }
    commit();
  }

  /** Gives a failed timer to the built-in machine that keeps them. Returns the notice about it. */
  #keep(transaction: Transaction, timer: FailedTimer): string {
    const { machines, commands } = this.#parts;
    for (const [machine, { keepFailedTimer }] of machines.builtIn) {
      if (keepFailedTimer === undefined) continue;
      const { command, input, notice } = keepFailedTimer(timer);
      commands.run(transaction, machines.require({ machine, version: 0 }), command, input);
      return notice;
    }
    return `the timer ${timer.command} of the machine ${timer.machine} failed, and no machine keeps it: ${messageOf(timer.failure)}`;
  }

  #call(call: Call, invocation: Invocation): void {
    const { machines, commands } = this.#parts;
    const reply = this.#reply;
    if (call instanceof DecodeError) throw call;
    if (typeof call === "string") return writeAnswer(reply, machines.remove(call));
    const { machine, name, input } = call;
    if (this.#overdue.length > 0) this.#refuseIfEndless(call);
    const running = machines.require(call);
    const start = reply.length;
    let commit: () => void;
    try {
      commit = this.#invoke(invocation, machine, name, () => {
        const transaction = new Transaction();
        writeAnswer(reply, commands.run(transaction, running, name, input));
        return this.#prepare(transaction, machine, name, 1);
      });
    } catch (thrown) {
      reply.truncate(start);
      if (thrown instanceof CallAborted && thrown.reason === "time") this.#overdue.push(call);
      return writeError(reply, thrown, running.code);
    }
    commit();
  }

  /** Rows are written at once, and undone if the command fails. Objects change only when the returned function is called. */
  #invoke(invocation: Invocation, machine: string, command: string, prepare: () => () => void): () => void {
    const { invocations, machines } = this.#parts;
    this.#rowBytes = machines.rows.sizeBytes;
    return machines.rows.atomically(() => invocations.run(invocation, machine, command, prepare));
  }

  /** A request may have a thousand calls of one command, and each would stop all machines for the whole time limit. */
  #refuseIfEndless({ machine, name }: MachineCall): void {
    if (this.#overdue.filter((each) => each.machine === machine && each.name === name).length < maxOverdue) return;
    throw new RefusalError(
      `${name} of the machine ${machine} was not run, because ${maxOverdue} calls of it just before did not end`,
    );
  }

  #prepare(transaction: Transaction, machine: string, command: string, share: number): () => void {
    const { machines, commands, quota } = this.#parts;
    const isAccepted = machines.builtIn.get(machine)?.newWork.has(command) === false;
    return transaction.prepare((growthBytes) => {
      if (!isAccepted) quota.admitRows(machine, this.#rowBytes + commands.grantedBytes, share);
      // A run may call a machine that has objects.
      quota.admit(machine, growthBytes, isAccepted ? timerShare : share);
    });
  }
}
