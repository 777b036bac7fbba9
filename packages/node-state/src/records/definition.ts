/**
 * A record is a small part of the replicated state that the nodes themselves read or write. Every replica runs its commands, as it runs
 * those of the store, so they must be deterministic. To change what a command does, add one with a new name.
 *
 *     command, query    kind u8 | record text | name text | input
 *     reply             the answer
 */
import { hasCallOfKind } from "@synod/replica/internal";
import { writeValue } from "@synod/values/internal";
import type { ByteWriter } from "@synod/wire";

export const recordKind = { command: 51, query: 52 } as const;

type Functions<State, Rest extends readonly unknown[]> = Readonly<
  Record<string, (state: State, input: never, ...rest: Rest) => unknown>
>;
type CommandsOf<State> = Functions<State, [place: { readonly slot: number }]>;

export interface RecordDefinition<State = object, Commands = CommandsOf<never>, Queries = Functions<never, []>> {
  readonly name: string;
  readonly initial: () => State;
  /** They change the state in place. */
  readonly commands: Commands;
  readonly queries: Queries;
}

/** Only infers the types. */
export function defineRecord<
  State extends object,
  Commands extends CommandsOf<State>,
  Queries extends Functions<State, []>,
>(definition: RecordDefinition<State, Commands, Queries>): RecordDefinition<State, Commands, Queries> {
  return definition;
}

export interface RecordCall {
  readonly record: string;
  /** The name of the command or query. */
  readonly name: string;
  readonly input: unknown;
}

export function encodeRecordCommand(command: ByteWriter, call: RecordCall): void {
  encodeCall(command, recordKind.command, call);
}

export function encodeRecordQuery(query: ByteWriter, call: RecordCall): void {
  encodeCall(query, recordKind.query, call);
}

function encodeCall(writer: ByteWriter, kind: number, { record, name, input }: RecordCall): void {
  writer.u8(kind);
  writer.text(record);
  writer.text(name);
  writeValue(writer, input);
}

const commandKinds: ReadonlySet<number> = new Set([recordKind.command]);

/** Only clients that may administer can send such a request. */
export function hasRecordCommand(request: Uint8Array): boolean {
  return hasCallOfKind(request, true, commandKinds);
}
