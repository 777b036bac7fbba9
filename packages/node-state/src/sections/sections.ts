/** The states of all sections on one replica. */
import { RefusalError } from "@synod/replica/internal";
import { readValue, writeValue } from "@synod/values/internal";
import { ByteReader, ByteWriter, DecodeError } from "@synod/wire";
import { backupSection } from "./backup-state.ts";
import type { SectionCall, Section } from "./calls.ts";
import { peerNames } from "./peer-names.ts";
import { revisionTimes } from "./revision-times.ts";
import { revokedKeys } from "./revoked-keys.ts";

export const allSections: readonly Section[] = [peerNames, revisionTimes, revokedKeys, backupSection];

export class Sections {
  readonly #states: ReadonlyMap<string, object>;

  /** @param stateOf returns undefined for a section that is still in its initial state */
  constructor(stateOf: (name: string) => object | undefined) {
    this.#states = new Map(allSections.map(({ name, initial }) => [name, stateOf(name) ?? initial()]));
  }

  of<State>({ name }: { readonly name: string; readonly initial: () => State }): State {
    // There is a state for each definition.
    return this.#states.get(name) as State;
  }

  /** Returns the command that has run. */
  apply(command: ByteReader, reply: ByteWriter, slot: number): SectionCall {
    const call = readCall(command);
    writeValue(reply, this.#find(call, "commands")(this.#states.get(call.section), call.input, { slot }));
    return call;
  }

  query(query: ByteReader, reply: ByteWriter): void {
    const call = readCall(query);
    writeValue(reply, this.#find(call, "queries")(this.#states.get(call.section), call.input));
  }

  /** Sections are small, so a snapshot takes them at once. */
  bytes(): Uint8Array {
    const writer = new ByteWriter();
    writeValue(writer, this.#states);
    return writer.take();
  }

  /** @throws DecodeError */
  static read(bytes: Uint8Array): Sections {
    const states = readValue(new ByteReader(bytes));
    if (!(states instanceof Map)) throw new DecodeError("sections", 0, "a map");
    return new Sections((name) => states.get(name));
  }

  #find({ section, name }: SectionCall, group: "commands" | "queries"): (...parameters: unknown[]) => unknown {
    const functions: object = allSections.find((each) => each.name === section)?.[group] ?? {};
    if (Object.hasOwn(functions, name)) return Reflect.get(functions, name);
    throw new RefusalError(`${name} is not among the ${group} of the section ${section}`);
  }
}

function readCall(call: ByteReader): SectionCall {
  call.u8("kind");
  const section = call.text("section");
  const name = call.text("name");
  const input = readValue(call);
  call.end("input");
  return { section, name, input };
}
