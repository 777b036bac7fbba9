/** The machines of one replica, without a cluster. The test writes the log, so it also sets the time. */
import { newStore } from "@synod/store/internal";
import { ByteReader, ByteWriter } from "@synod/wire";
import { encodeActivate, encodeMachineCommand, encodeMachineQuery, encodeTime } from "../src/defined/calls.ts";
import { readOutcome, readQueryReply, type Outcome } from "../src/defined/calls.ts";
import { StoreWithMachines } from "../src/defined/store-with-machines.ts";
import { encodeBegin, type MachineDefinition } from "../src/internal.ts";

type Write = (writer: ByteWriter) => void;

/** Runs version 1 of the machine. */
export function oneReplica(definition: MachineDefinition) {
  let replica = new StoreWithMachines(newStore(), [definition]);
  let slot = 0;
  const machine = definition.name;
  const send = (how: "apply" | "query", write: Write): ByteReader => {
    const [call, reply] = [new ByteWriter(), new ByteWriter()];
    write(call);
    if (how === "apply") replica.apply(new ByteReader(call.copy()), reply, ++slot);
    else replica.query(new ByteReader(call.copy()), reply);
    return new ByteReader(reply.copy());
  };
  const activate = (running: number, version: number): void =>
    void send("apply", (writer) => encodeActivate(writer, machine, running, version));
  send("apply", encodeBegin);
  activate(0, 1);
  return {
    activate,
    command: (name: string, input?: unknown): unknown =>
      answerOf(readOutcome(send("apply", (writer) => encodeMachineCommand(writer, { machine, name, input })))),
    query: (name: string, input?: unknown): unknown =>
      answerOf(readQueryReply(send("query", (writer) => encodeMachineQuery(writer, { machine, name, input }))).outcome),
    setTime: (nowMs: number): void => void send("apply", (writer) => encodeTime(writer, nowMs, slot)),
    state: () => replica.contents.states.get(machine)?.state,
    timers: () => replica.contents.states.get(machine)?.timers.size,
    /** The names of the commands that the replica would propose as the leader. */
    due: (members: readonly { readonly machines: readonly string[] }[]): string[] =>
      Array.from(replica.due({ nowMs: 0, members }), ({ name }) => name),
    /** Continues with a new replica that has only a snapshot of this one. */
    restart(): void {
      const parts = Array.from(replica.snapshot(), (part) => part.slice());
      replica = new StoreWithMachines(newStore(), [definition]);
      replica.restore(parts);
    },
  };
}

function answerOf(outcome: Outcome | undefined): unknown {
  if (outcome !== undefined && "error" in outcome) throw outcome.error;
  return outcome?.answer;
}
