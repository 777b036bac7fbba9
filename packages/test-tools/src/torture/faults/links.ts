/** Faults of the network between machines, and between machines and clients. The clients are on machine 0. */
import type { Undo } from "../network/network.ts";
import type { World } from "../world.ts";
import type { Fault } from "./fault.ts";

const clients = 0;
const lostPercent = 20;

export const cut: Fault = {
  about: "two nodes cannot exchange messages with each other, but both reach the others",
  machines: 2,
  impossible: ({ network }) => cannot(network.cut),
  begin: ({ network }, [one, other]) =>
    all([network.cut?.(one.number, other.number), network.cut?.(other.number, one.number)]),
};

export const oneWay: Fault = {
  about: "messages from one node to another are lost, but not those in the other direction",
  machines: 2,
  impossible: ({ network }) => cannot(network.cut),
  begin: ({ network }, [from, to]) => all([network.cut?.(from.number, to.number)]),
};

export const isolate: Fault = {
  about: "a node cannot exchange messages with anybody",
  machines: 1,
  impossible: ({ network }) => cannot(network.cut),
  begin({ network, machines }, [{ number }]) {
    const others = [clients, ...machines.map((machine) => machine.number)].filter((other) => other !== number);
    return all(others.flatMap((other) => [network.cut?.(number, other), network.cut?.(other, number)]));
  },
};

export const loss: Fault = {
  about: `${lostPercent} % of the packets to a node are lost`,
  machines: 1,
  impossible: ({ network }) => cannot(network.lose),
  begin: ({ network }, [{ number }]) => all([network.lose?.(number, lostPercent)]),
};

export const delay: Fault = {
  about: "all messages from and to a node are delayed",
  machines: 1,
  impossible: ({ network }) => cannot(network.delay),
  begin: ({ network }, [{ number }]) => all([network.delay?.(number)]),
};

function cannot(way: World["network"]["cut" | "lose" | "delay"]): string | undefined {
  return way === undefined ? "the network of this run does not support this fault" : undefined;
}

async function all(begun: readonly (Promise<Undo> | undefined)[]): Promise<Undo> {
  const undo = await Promise.all(begun.filter((each) => each !== undefined));
  return async () => void (await Promise.all(undo.map((each) => each())));
}
