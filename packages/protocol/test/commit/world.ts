/** The roles of a commit protocol on three nodes. Messages arrive at once, unless a test drops them. */
import { addressOf, nodeOf, roleOf, type Address, type NodeRole } from "../../src/address.ts";
import * as commit from "../../src/commit/internal.ts";
import { fixedDelay } from "../../src/basic/index.ts";
import type { Output, RoleMachine, RoleStatus } from "../../src/output.ts";
import { RunningRoles, type Sent } from "../running-roles.ts";

export const client = addressOf("client", 9);
export const third = addressOf("participant", 3);

/** The roles of any commit protocol. */
export interface World {
  readonly answers: readonly { readonly kind: string; readonly transaction?: number; readonly committed?: boolean }[];
  readonly away: Set<Address>;
  loses(sent: Sent<{ readonly kind: string }>): boolean;
  post(from: Address, to: Address, message: commit.TransactionMessage): void;
  ticks(count: number): void;
  status(role: NodeRole, node: number): RoleStatus;
  restart(from: "log" | "checkpoint"): void;
}

export class CommitRoles<Message extends { readonly kind: string }, Entry extends Message> extends RunningRoles<
  Message,
  Entry,
  never
> {
  /** Paused roles. No time passes for them, and no message reaches them. */
  readonly away = new Set<Address>();
  readonly #create: (role: NodeRole, node: number) => RoleMachine<Message, Entry, never>;

  constructor(
    roles: readonly NodeRole[],
    create: (role: NodeRole, node: number) => RoleMachine<Message, Entry, never>,
  ) {
    super();
    this.#create = create;
    for (const role of roles) {
      for (const node of [1, 2, 3]) this.startRole(addressOf(role, node), create(role, node));
    }
  }

  override act(
    address: Address,
    action: (machine: RoleMachine<Message, Entry, never>, out: Output<Message, Entry, never>) => void,
  ): void {
    if (!this.away.has(address)) super.act(address, action);
  }

  status(role: NodeRole, node: number): RoleStatus {
    return this.statusOf(addressOf(role, node));
  }

  /** Restarts roles with all entries that they have persisted, or with a checkpoint. */
  restart(from: "log" | "checkpoint", which = this.addresses): void {
    for (const address of which) {
      const role = roleOf(address);
      if (role === "client") throw new Error("expected a role of a node");
      if (from === "checkpoint") this.logs.set(address, this.machine(address)?.checkpoint() ?? []);
      this.startRole(address, this.#create(role, nodeOf(address)));
    }
  }
}

export const timing: commit.CommitTiming = { retryTicks: 3, voteTicks: 6, doubtTicks: 12, holdTicks: 40 };

/** Three nodes that remember this many outcomes. */
export function newWorld(protocol: "commit" | "two-phase" | "three-phase", outcomes: number): World {
  const configuration = commit.paxosCommit.configurationOf(3, {
    timing,
    limits: { ...commit.paxosCommit.configurationOf(3).limits, outcomes },
  });
  switch (protocol) {
    case "commit": {
      const { Acceptor, Leader, Participant } = commit.paxosCommit;
      return new CommitRoles<commit.paxosCommit.Message, commit.paxosCommit.Entry>(
        ["proposer", "acceptor", "participant"],
        (role, node) => {
          if (role === "proposer") return new Leader(configuration, node, fixedDelay(2));
          return role === "acceptor" ? new Acceptor(configuration, node) : new Participant(configuration, node);
        },
      );
    }
    case "two-phase": {
      const { Coordinator, Participant } = commit.twoPhase;
      return new CommitRoles<commit.twoPhase.Message, commit.twoPhase.Entry>(
        ["coordinator", "participant"],
        (role, node) =>
          role === "coordinator" ? new Coordinator(configuration, node) : new Participant(configuration, node),
      );
    }
    case "three-phase": {
      const { Coordinator, Participant } = commit.threePhase;
      return new CommitRoles<commit.threePhase.Message, commit.threePhase.Entry>(
        ["coordinator", "participant"],
        (role, node) =>
          role === "coordinator" ? new Coordinator(configuration, node) : new Participant(configuration, node),
      );
    }
  }
}
