/**
 * The state of a machine whose commands may throw after they have changed half of it. The state is then restored:
 *
 *     text of the state ──> commands since then ──> the state
 *
 * Normally, only the bytes of each command are copied. After a command has thrown, the state is rebuilt from the text
 * and the commands, which costs as much as a snapshot. Then the next commands are rehearsed first, so that a command
 * that throws before it changes anything costs little more than a successful one.
 */
import { ByteReader, ByteWriter } from "@synod/wire";
import { isExhaustion, messageOf } from "@synod/replica/internal";
import { thrownUnchanged } from "./rehearsal.ts";
import { decodeState, encodeState } from "./state.ts";

/** The commands of a machine. They must always have the same effect on the same state. */
export interface Behaviour<State, Command> {
  /**
   * Creates a new command object each time, because it may become part of the state. If it throws, the command is
   * refused.
   */
  readonly read: (bytes: Uint8Array) => Command;
  readonly apply: (state: State, command: Command) => unknown;
}

/** Thrown when `apply` returned a promise. Its later changes must not reach the state. */
export class Unfinished extends Error {
  override readonly name = "Unfinished";
}

/** The text is written again when the commands since then have at least this size, and twice the size of the text. */
const leastBytes = 4 * 1024 * 1024;

/** After a command has thrown, this many commands are rehearsed. */
const rehearsedCommands = 1024;

export class UndoableState<State, Command> {
  readonly #behaviour: Behaviour<State, Command>;
  #state: State;
  #text: string;
  /** The commands since the text was written, each after its length. */
  readonly #since = new ByteWriter();
  /** The size of these commands at which the text is written again. */
  #mostBytes = leastBytes;
  #toRehearse = 0;

  /** @throws TypeError when the state is not plain data */
  constructor(initial: State, behaviour: Behaviour<State, Command>) {
    this.#behaviour = behaviour;
    this.#state = initial;
    this.#text = encodeState(initial);
  }

  get state(): State {
    return this.#state;
  }

  /** Applies a command and returns its answer. If it throws, nothing has changed. */
  apply(bytes: Uint8Array): unknown {
    const { read, apply } = this.#behaviour;
    const command = read(bytes);
    const isRehearsed = this.#toRehearse > 0;
    if (isRehearsed) this.#toRehearse -= 1;
    const expected = isRehearsed ? thrownUnchanged(this.#state, (view) => apply(view, read(bytes))) : undefined;
    let answer: unknown;
    try {
      answer = apply(this.#state, command);
    } catch (failure) {
      if (isExhaustion(failure)) throw failure;
      this.#toRehearse = rehearsedCommands;
      const isUnchanged = expected !== undefined && expected === messageOf(failure) && !(failure instanceof Unfinished);
      if (isUnchanged) this.#note(bytes);
      else this.#undo();
      if (isRehearsed) throw failure;
      // A rehearsal finds out whether the command changes anything. All replicas must do this in the same way, whatever
      // they have rehearsed before.
      return this.apply(bytes);
    }
    this.#note(bytes);
    return answer;
  }

  /** @throws TypeError when the state is not plain data any more */
  encode(): string {
    const text = encodeState(this.#state);
    this.#begin(text);
    return text;
  }

  /** @throws DecodeError; then nothing has changed */
  restore(text: string): void {
    this.#state = decodeState(text);
    this.#begin(text);
  }

  #begin(text: string): void {
    this.#text = text;
    this.#since.take();
    this.#mostBytes = Math.max(leastBytes, 2 * text.length);
  }

  #note(bytes: Uint8Array): void {
    this.#since.bytes(bytes);
    if (this.#since.length <= this.#mostBytes) return;
    this.#mostBytes *= 2;
    try {
      this.encode();
    } catch {
      // A snapshot would fail with this error, too, and report it. Until then, the recorded commands are enough.
    }
  }

  #undo(): void {
    const { read, apply } = this.#behaviour;
    const state: State = decodeState(this.#text);
    const commands = new ByteReader(this.#since.view());
    while (commands.remaining > 0) {
      const command = read(commands.bytes("command"));
      try {
        apply(state, command);
      } catch (failure) {
        // The command also failed when it first ran, without any change.
        if (isExhaustion(failure)) throw failure;
      }
    }
    this.#state = state;
  }
}
