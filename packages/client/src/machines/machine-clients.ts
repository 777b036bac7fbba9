/** The clients of a cluster's defined machines. They share one session, which sends nothing else. */
import type { MachineDefinition } from "@synod/machines";
import type { Connection } from "../session/connection.ts";
import { MachineCalls } from "./machine-calls.ts";
import type { ClientOf } from "./types.ts";

export class MachineClients {
  readonly #connect: () => Connection;
  #connection: Connection | undefined;
  readonly #calls = new WeakMap<MachineDefinition, MachineCalls>();
  readonly #clients = new WeakMap<MachineDefinition, object>();

  constructor(connect: () => Connection) {
    this.#connect = connect;
  }

  /** @throws WrongService if the protocol cannot run defined machines */
  of<Machine extends MachineDefinition>(machine: Machine): ClientOf<Machine> {
    const client = this.#clients.get(machine) ?? newClient(machine, this.callsOf(machine));
    this.#clients.set(machine, client);
    // The client has a function for each name in the definition.
    return client as ClientOf<Machine>;
  }

  callsOf(machine: MachineDefinition): MachineCalls {
    if (typeof machine?.commands !== "object") throw new TypeError("machine: expected the result of defineMachine");
    this.#connection ??= this.#connect();
    this.#connection.requireLeader("defined machines", "give them the time");
    const calls = this.#calls.get(machine) ?? new MachineCalls(machine, this.#connection);
    this.#calls.set(machine, calls);
    return calls;
  }
}

function newClient(machine: MachineDefinition, calls: MachineCalls): object {
  const commands = Object.keys(machine.commands).map((name) => [name, calls.command.bind(calls, name)]);
  const queries = Object.keys(machine.queries).map((name) => [
    name,
    Object.assign(calls.query.bind(calls, name), { subscribe: calls.subscribe.bind(calls, name) }),
  ]);
  return Object.fromEntries([...commands, ...queries]);
}
