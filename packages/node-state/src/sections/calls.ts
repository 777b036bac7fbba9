/**
 * A section is a small part of the replicated state that the nodes themselves read or write. Every replica runs its commands, as it runs
 * those of the store, so they must be deterministic. To change what a command does, add one with a new name.
 *
 *     command, query    kind u8 | section text | name text | input
 *     reply             the answer
 */
import { hasCallOfKind } from "@synod/replica/internal";
import { writeValue } from "@synod/values/internal";
import type { ByteWriter } from "@synod/wire";

export const sectionKind = { command: 51, query: 52 } as const;

type Functions<Rest extends readonly unknown[]> = Readonly<
  Record<string, (state: never, input: never, ...rest: Rest) => unknown>
>;

export interface Section {
  readonly name: string;
  readonly initial: () => object;
  /** They change the state in place. */
  readonly commands: Functions<[place: { readonly slot: number }]>;
  readonly queries: Functions<[]>;
}

export interface SectionCall {
  readonly section: string;
  /** The name of the command or query. */
  readonly name: string;
  readonly input: unknown;
}

export function encodeSectionCommand(command: ByteWriter, call: SectionCall): void {
  encodeCall(command, sectionKind.command, call);
}

export function encodeSectionQuery(query: ByteWriter, call: SectionCall): void {
  encodeCall(query, sectionKind.query, call);
}

function encodeCall(writer: ByteWriter, kind: number, { section, name, input }: SectionCall): void {
  writer.u8(kind);
  writer.text(section);
  writer.text(name);
  writeValue(writer, input);
}

const commandKinds: ReadonlySet<number> = new Set([sectionKind.command]);

/** Only clients that may administer can send such a request. */
export function hasSectionCommand(request: Uint8Array): boolean {
  return hasCallOfKind(request, true, commandKinds);
}
