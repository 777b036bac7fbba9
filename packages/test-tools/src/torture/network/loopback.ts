/**
 * A network in which all machines are on loopback, each node behind a relay. For systems where a process may not create
 * network namespaces.
 */
import { freePorts } from "@synod/transports/network";
import * as Effect from "effect/Effect";
import type * as Scope from "effect/Scope";
import type { Server } from "node:net";
import { join } from "node:path";
import { callerOf } from "./caller-process.ts";
import type { Network, Undo } from "./network.ts";
import { openRelay, Way } from "./relay.ts";

const delayMs = 60;

/** @param folder for the files with the ids of the processes */
export const openLoopback = Effect.fnUntraced(function* (
  folder: string,
  machines: readonly number[],
): Effect.fn.Return<Network, never, Scope.Scope> {
  const servers = new Set<Server>();
  yield* Effect.addFinalizer(() => Effect.sync(() => servers.forEach((server) => server.close())));
  const ways = new Map<string, Way>();
  const wayOf = (from: number, to: number): Way => {
    const name = `${from} ${to}`;
    const way = ways.get(name) ?? new Way();
    ways.set(name, way);
    return way;
  };
  const noteOf = (machine: number): string => join(folder, `process${machine}`);
  const notes = new Map(machines.map((machine) => [machine, noteOf(machine)]));
  const canTell = process.platform === "linux";
  return {
    about: `loopback${canTell ? ", through relays" : "; no partitions, because only Linux shows which process has a connection"}`,
    isAlone: false,
    async settle(machine) {
      const [port = 0, target = 0, etcd = 0] = await freePorts(3);
      const waysOf = async (callerPort: number) => {
        const caller = canTell ? callerOf(callerPort, notes) : 0;
        return { there: wayOf(caller, machine), back: wayOf(machine, caller) };
      };
      servers.add(await openRelay({ port, target, waysOf }));
      return { host: `127.0.0.1:${port}`, flags: ["--listen", `127.0.0.1:${target}`], etcd: `127.0.0.1:${etcd}` };
    },
    on: (machine, command) => ["sh", "-c", 'echo $$ > "$0"; exec "$@"', noteOf(machine), ...command],
    cut: canTell ? async (from, to) => later(wayOf(from, to).cut()) : undefined,
    lose: undefined,
    async delay(machine) {
      const others = [0, ...machines].filter((other) => other !== machine);
      const undo = others
        .flatMap((other) => [wayOf(machine, other), wayOf(other, machine)])
        .map((way) => way.slow(delayMs));
      return later(() => undo.forEach((each) => each()));
    },
  };
});

function later(undo: () => void): Undo {
  return async () => undo();
}
