/** The clients of a cluster's defined machines. They share one session, which sends nothing else. */
import { queryOptions, requireKnown, answerOf, MachineCalls } from "@synod/calls/internal";
import type { CallOptions, MachineSession, ClientOf } from "@synod/calls/internal";
import { encodeRemoval, readOutcome, requireText, type MachineDefinition } from "@synod/machines/internal";
import type { Connection } from "../session/connection.ts";

/** The members of a connection that these clients use. */
export interface MachineConnection extends Pick<Connection, "requireLeader" | "requireAdministration"> {
  readonly session: { stayAtLeader(): MachineSession };
}

export class MachineClients {
  readonly #connect: () => MachineConnection;
  #connection: MachineConnection | undefined;
  readonly #calls = new WeakMap<MachineDefinition, MachineCalls>();
  readonly #clients = new WeakMap<MachineDefinition, object>();

  constructor(connect: () => MachineConnection) {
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
    const calls = this.#calls.get(machine) ?? new MachineCalls(machine, this.#connected());
    this.#calls.set(machine, calls);
    return calls;
  }

  /** For a caller without the definition. Any version will do, and errors have no classes. */
  callsByName(name: string): MachineCalls {
    return new MachineCalls({ name, version: 1, errors: {} }, this.#connected());
  }

  /** Deletes the state and timers of a machine whose code the nodes no longer have. Resolves with false if it has none. */
  async remove(name: string, options?: CallOptions): Promise<boolean> {
    requireText("name", name);
    requireKnown("removeMachine", options, queryOptions);
    const session = this.#connected();
    this.#connection?.requireAdministration();
    return answerOf(await session.command((call) => encodeRemoval(call, name), readOutcome, options)) === true;
  }

  #connected(): MachineSession {
    this.#connection ??= this.#connect();
    this.#connection.requireLeader("defined machines", "run them");
    return this.#connection.session.stayAtLeader();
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
