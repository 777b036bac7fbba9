/** Faults of the process of a node. */
import type { Fault } from "./fault.ts";

export const kill: Fault = {
  about: "the process is killed with -9, and started again",
  machines: 1,
  async begin(_world, [machine], signal) {
    await machine.kill();
    return () => machine.start(signal);
  },
};

export const blackout: Fault = {
  about: "the processes of all nodes are killed with -9 at the same time, and started again",
  machines: 1,
  async begin({ machines }, _machines, signal) {
    await Promise.all(machines.map((machine) => machine.kill()));
    return async () => {
      await Promise.all(machines.map((machine) => machine.start(signal)));
    };
  },
};

export const pause: Fault = {
  about: "the process is paused",
  machines: 1,
  async begin(_world, [machine]) {
    machine.pause();
    return async () => machine.resume();
  },
};
