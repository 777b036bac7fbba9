/** The reports of a node, which a test changes for its purpose. */
import type { ThreadReport } from "@synod/actors";
import type { RoleStatus } from "@synod/protocol";
import type { Observation } from "../../src/observe/observer.ts";

export interface Said {
  readonly proposer?: RoleStatus;
  readonly acceptor?: RoleStatus;
  readonly learner?: RoleStatus;
  readonly ageSeconds?: number;
}

export const about = { node: "1", cluster: "6f1c1d4e-0b1a-4c8e-9a53-0a4f1e0f7b11", protocol: "multi" };

export const plan = { node: 1, roles: ["proposer", "acceptor", "learner"], endpoint: 1 } as const;

export function threadSaying({ proposer, acceptor, learner }: Said): ThreadReport {
  const role = { node: 1, thread: 1 };
  return {
    roles: [
      { ...role, role: "proposer", status: { state: "following", leader: 2, commitPoint: 10, ...proposer } },
      { ...role, role: "acceptor", status: { highestSlot: 12, ...acceptor } },
      { ...role, role: "learner", status: { delivered: 10, known: 10, ...learner } },
    ],
    utilization: 0.5,
    busySeconds: 1.5,
    sentMessages: 0,
    heapBytes: 1000,
    heapLimitBytes: 4000,
    bufferBytes: 0,
    syncs: {},
    network: undefined,
  };
}

export function observed(said: Said = {}): Observation {
  return {
    about,
    certificateEnds: undefined,
    actors: [{ plan, running: true, failed: new Map() }],
    threads: [threadSaying(said)],
    ageSeconds: said.ageSeconds ?? 0,
  };
}
