/** The states of all records on one replica. */
import { RefusalError } from "@synod/replica/internal";
import { readValue, writeValue } from "@synod/values/internal";
import { ByteReader, ByteWriter, DecodeError } from "@synod/wire";
import { backupRecord } from "./backup-record.ts";
import type { RecordCall, RecordDefinition } from "./definition.ts";
import { peerNames } from "./peer-names.ts";
import { revisionTimes } from "./revision-times.ts";
import { revokedKeys } from "./revoked-keys.ts";

export const recordDefinitions: readonly RecordDefinition[] = [peerNames, revisionTimes, revokedKeys, backupRecord];

export class Records {
  readonly #states: ReadonlyMap<string, object>;

  /** @param stateOf returns undefined for a record that is still in its initial state */
  constructor(stateOf: (name: string) => object | undefined) {
    this.#states = new Map(recordDefinitions.map(({ name, initial }) => [name, stateOf(name) ?? initial()]));
  }

  of<State>({ name }: { readonly name: string; readonly initial: () => State }): State {
    // There is a state for each definition.
    return this.#states.get(name) as State;
  }

  /** Returns the command that has run. */
  apply(command: ByteReader, reply: ByteWriter, slot: number): RecordCall {
    const call = readCall(command);
    writeValue(reply, this.#find(call, "commands")(this.#states.get(call.record), call.input, { slot }));
    return call;
  }

  query(query: ByteReader, reply: ByteWriter): void {
    const call = readCall(query);
    writeValue(reply, this.#find(call, "queries")(this.#states.get(call.record), call.input));
  }

  /** Records are small, so a snapshot takes them at once. */
  bytes(): Uint8Array {
    const writer = new ByteWriter();
    writeValue(writer, this.#states);
    return writer.take();
  }

  /** @throws DecodeError */
  static read(bytes: Uint8Array): Records {
    const states = readValue(new ByteReader(bytes));
    if (!(states instanceof Map)) throw new DecodeError("records", 0, "a map");
    return new Records((name) => states.get(name));
  }

  #find({ record, name }: RecordCall, group: "commands" | "queries"): (...parameters: unknown[]) => unknown {
    const functions: object = recordDefinitions.find((each) => each.name === record)?.[group] ?? {};
    if (Object.hasOwn(functions, name)) return Reflect.get(functions, name);
    throw new RefusalError(`${name} is not among the ${group} of the record ${record}`);
  }
}

function readCall(call: ByteReader): RecordCall {
  call.u8("kind");
  const record = call.text("record");
  const name = call.text("name");
  const input = readValue(call);
  call.end("input");
  return { record, name, input };
}
