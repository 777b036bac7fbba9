/**
 * Changes the members of a running cluster. The threads of a new node start before it becomes a member, and those
 * of a removed node run until the others no longer need it.
 */
import { runPromise, type Supervisor } from "@synod/actors/internal";
import type { Joiners } from "@synod/protocol/internal";
import { ChangeRefused, type CallOptions, admit } from "@synod/calls/internal";
import type { AdministratorClient, ChangeMade } from "@synod/client";
import { standingOf } from "@synod/client/internal";
import type { Change, NodeRole } from "@synod/protocol";
import { inspect } from "node:util";
import type { Roster } from "./roster.ts";

export interface MembersOptions {
  readonly protocol: string;
  /** Undefined if the members cannot change. */
  readonly joiners: Joiners | undefined;
  readonly roster: Roster;
  readonly supervisor: Supervisor;
  /** Creates a client for one change. */
  readonly newAdministrator: () => AdministratorClient;
}

export class Members {
  readonly #options: MembersOptions;
  #isChanging = false;

  constructor(options: MembersOptions) {
    this.#options = options;
  }

  /**
   * Makes one change at a time. If the change is refused, the node that was started for it stops; the same change may be
   * requested again later. After a timeout or a cancellation the change may still happen, so the node keeps running. A
   * node that already ran also keeps running, because it may be a member.
   *
   * Rejects with ChangeRefused, NoQuorum, Timeout, Cancelled, Closed, ActorError or StorageError.
   */
  async change(change: Change, options?: CallOptions): Promise<ChangeMade> {
    if (this.#isChanging) throw new ChangeRefused({ reason: "another change is under way" });
    this.#isChanging = true;
    try {
      return await this.#change(change, options);
    } finally {
      this.#isChanging = false;
    }
  }

  /** Makes a member the leader. Rejects with ChangeRefused, NoQuorum, Timeout, Cancelled or Closed. */
  async transfer(node: number, options?: CallOptions): Promise<void> {
    const { joiners, roster, protocol, newAdministrator } = this.#options;
    if (joiners === undefined) {
      throw new ChangeRefused({ reason: `the protocol ${protocol} cannot transfer leadership` });
    }
    if (!roster.nodes.includes(node)) {
      throw new ChangeRefused({
        reason: `there is no node ${inspect(node)}: expected one of ${roster.nodes.join(", ")}`,
      });
    }
    using administrator = newAdministrator();
    await administrator.transfer(node, options);
  }

  async #change(change: Change, options: CallOptions | undefined): Promise<ChangeMade> {
    const { supervisor, newAdministrator, roster } = this.#options;
    const { roles } = this.#check(change);
    const { add, remove } = change;
    const ranBefore = supervisor.actors.some(({ plan, running }) => plan.node === add && running);
    // Checks the options before any thread starts.
    admit(options);
    if (add !== 0) {
      if (!roster.nodes.includes(add)) roster.join(add);
      await runPromise(supervisor.add({ node: add, roles }));
    }
    using administrator = newAdministrator();
    const made = await administrator.change(change, options).catch(async (failure: unknown) => {
      if (add !== 0 && !ranBefore && failure instanceof ChangeRefused) {
        await runPromise(supervisor.rejects(add, `it did not become a member: ${failure.message}`));
      }
      throw failure;
    });
    if (remove !== 0) await this.#removed(remove);
    return made;
  }

  /** A node whose addition was cancelled has never been a member, so no other node tells it of its removal. */
  async #removed(node: number): Promise<void> {
    const { supervisor } = this.#options;
    const own = (await runPromise(supervisor.report)).filter((report) => report.node === node);
    const statusOf = (role: NodeRole) => own.find((report) => report.role === role)?.status ?? {};
    if (standingOf(node, statusOf) === "no member" && statusOf("learner")["delivered"] === 0) {
      await runPromise(supervisor.rejects(node, "it has never been a member"));
    }
    await runPromise(supervisor.leaves(node));
  }

  /** Refuses changes that are impossible in any case, without asking the cluster. @throws ChangeRefused */
  #check({ add, remove }: Change): Joiners {
    const { roster, joiners, protocol } = this.#options;
    if (joiners === undefined) {
      throw new ChangeRefused({ reason: `the protocol ${protocol} cannot change its members` });
    }
    if (remove !== 0 && !roster.nodes.includes(remove) && !roster.hasLeft(remove)) {
      throw new ChangeRefused({
        reason: `there is no node ${inspect(remove)}: expected one of ${roster.nodes.join(", ")}`,
      });
    }
    if (!Number.isInteger(add))
      throw new ChangeRefused({ reason: `expected the number of a node, got ${inspect(add)}` });
    if (add !== 0 && !roster.nodes.includes(add) && add < roster.nextNode) {
      const reason = `the number ${add} was used before, and numbers are never reused: expected ${roster.nextNode} or more`;
      throw new ChangeRefused({ reason });
    }
    if (add > joiners.highestNode) {
      // This number would leave none for later nodes.
      throw new ChangeRefused({ reason: `the highest possible number is ${joiners.highestNode}, got ${add}` });
    }
    return joiners;
  }
}
