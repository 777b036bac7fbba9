/**
 * Makes a state machine from plain functions, for small states. Commands and replies are JSON, and the state is plain
 * data.
 */
import { isExhaustion, messageOf, RefusalError, ReplyError, type StateMachine } from "@synod/replica/internal";
import { ReplayedChange, type Change, applyWrites } from "@synod/values/internal";
import { ByteReader, ByteWriter } from "@synod/wire";
import { encodeAnswer, readSent } from "./json-text.ts";
import { readSnapshot, snapshotOf } from "./snapshot.ts";
import { decodeState, encodeState, replayedCopyOf } from "./state-text.ts";

/**
 * The parts of a state machine of your own. All of them must be deterministic: no clock, no randomness, nothing that
 * differs between nodes.
 */
export interface JsonMachineOptions<State, Command, Reply, Query, Answer> {
  /** Names the machine and the version of its commands and state, such as `bank/1`. */
  readonly name: string;
  /**
   * The version of `parse` and `apply`. Change it when the same commands lead to another state or reply. Nodes with
   * different versions do not work together.
   */
  readonly version?: string;
  /**
   * Creates the state before the first command. It may contain objects, arrays, maps, sets, dates, bytes, strings and numbers
   * of any kind, but no functions and no instances of your own classes.
   */
  readonly initial: () => State;
  /**
   * Checks a command from a client, which may be any JSON. If it throws, the command is refused with that message, and
   * nothing changes. Without this function, every value counts as a valid command.
   */
  readonly parse?: (json: unknown) => Command;
  /**
   * Applies a command: changes the state in place, and returns the reply. If it throws, the command is refused with
   * that message, and nothing changes. If the reply is not JSON, the client gets an error, which says that the command has run.
   */
  readonly apply: (state: State, command: Command) => Reply;
  /**
   * Answers a query. What it changes is discarded. If it throws, the query is refused. By default, the answer is the
   * whole state.
   */
  readonly query?: (state: State, query: Query) => Answer;
}

/**
 * Makes a state machine from plain functions. It encodes a snapshot all at once, and the snapshot restores exactly the
 * same state.
 *
 * @throws TypeError when the first state is not plain data
 */
export function jsonMachine<State, Command = unknown, Reply = unknown, Query = unknown, Answer = unknown>(
  options: JsonMachineOptions<State, Command, Reply, Query, Answer>,
): StateMachine {
  const { name, version, initial, parse = trusted<Command>, apply, query } = options;
  requireSynchronous({ initial, parse, apply, query });
  // The first state is encoded now, so that an error appears at once, and not at the first snapshot, which may be much
  // later. It is in an array, because a root must be an object.
  let root: [State] = [decodeState(encodeState(initial()))];
  const viewOf = (change: Change): [State] => change.root(0) as [State];
  const record = new ByteWriter();
  return {
    name,
    ...(version === undefined ? {} : { version }),
    apply(command, reply) {
      const bytes = command.raw(command.remaining, "JSON");
      const run = (state: State): Reply => finished("apply", apply(state, finished("parse", parse(readSent(bytes)))));
      record.clear();
      const answer = refusing(() =>
        onViewOrCopy(
          root,
          (change) => {
            const result = run(viewOf(change)[0]);
            change.write(record);
            return result;
          },
          (copy) => {
            const result = run(copy);
            root = [replayedCopyOf(copy)];
            return result;
          },
        ),
      );
      try {
        encodeAnswer(reply, answer);
      } catch (failure) {
        if (isExhaustion(failure)) throw failure;
        throw new ReplyError(`its reply cannot be sent: ${messageOf(failure)}`);
      } finally {
        // The answer may contain views, which are right only until now.
        if (record.length > 0) applyWrites([root], new ByteReader(record.memory, 0, record.length));
      }
    },
    query(question, reply) {
      const bytes = question.raw(question.remaining, "JSON");
      const ask = (state: State): unknown =>
        query === undefined ? root[0] : finished("query", query(state, trusted<Query>(readSent(bytes))));
      refusing(() =>
        encodeAnswer(
          reply,
          onViewOrCopy(root, (change) => ask(viewOf(change)[0]), ask),
        ),
      );
    },
    snapshot: () => snapshotOf(root[0]),
    restore(parts) {
      root = [readSnapshot(parts)];
    },
  };
}

/**
 * Views cannot be cloned or frozen, and lack methods such as `hasOwnProperty`. A start runs the logged commands again, and none
 * of them may be refused for that. So a function that fails like this runs again on a copy, which costs as much as a snapshot.
 */
function onViewOrCopy<State, Result>(
  root: [State],
  onView: (change: Change) => Result,
  onCopy: (copy: State) => Result,
): Result {
  try {
    return onView(new ReplayedChange([root]));
  } catch (failure) {
    const mayBeOfView = (error: unknown): boolean =>
      error instanceof TypeError || Object(error).name === "DataCloneError";
    if (!mayBeOfView(failure) && !mayBeOfView(Object(failure).cause)) throw failure;
    return onCopy(replayedCopyOf(root[0]));
  }
}

const asynchronous =
  "is asynchronous, but must return its result at once: do asynchronous work in the client, and send the result as a command";

/** @throws TypeError that names an `async` function */
function requireSynchronous(functions: Readonly<Record<string, unknown>>): void {
  for (const [name, each] of Object.entries(functions)) {
    if (Object.prototype.toString.call(each) === "[object AsyncFunction]")
      throw new TypeError(`${name} ${asynchronous}`);
  }
}

/**
 * The result of a completed function. A promise is refused, because it would change the state at a different time on
 * each node.
 */
function finished<Result>(name: string, result: Result): Result {
  if (!(result instanceof Promise)) return result;
  result.catch(() => undefined);
  throw new TypeError(`${name} ${asynchronous}`);
}

/** The only place that trusts JSON without a check, when the machine has no `parse`. */
function trusted<Type>(json: unknown): Type {
  return json as Type;
}

/** If `act` throws, refuses the command or query with the same message. */
function refusing<Result>(act: () => Result): Result {
  try {
    return act();
  } catch (failure) {
    if (isExhaustion(failure) || failure instanceof RefusalError) throw failure;
    throw new RefusalError(messageOf(failure));
  }
}
