/**
 * The client of a replicated state machine in the same process: a session behind message ports.
 */
import { WrongService, type NotPermitted, type Time } from "@synod/calls/internal";
import type { Access, ServiceMessage, StaleRead } from "@synod/protocol";
import { ClientBase, type ClientPlace } from "../base/client-base.ts";
import { Session } from "./session.ts";

export interface ConnectionOptions extends ClientPlace {
  /** How the protocol of the cluster is used. */
  readonly access: Access;
  /** The error for commands, if this client may only read. */
  readonly commandRefusal?: NotPermitted | undefined;
  /** The error for calls that need the permission `administer`, if this client lacks it. */
  readonly administrationRefusal?: NotPermitted | undefined;
  /** The node whose replica answers; by default, any node. */
  readonly learner?: number | undefined;
  /** The node that is asked first for reads that accept older answers; any by default. */
  readonly replica?: number | undefined;
  /** Changes when the cluster is restored or recovered. Missing if a client cannot outlive its cluster. */
  readonly generation?: (() => number | undefined) | undefined;
}

export class Connection extends ClientBase<ServiceMessage | StaleRead> {
  readonly session: Session;
  readonly generation: ConnectionOptions["generation"];
  readonly #access: Access;
  readonly #administrationRefusal: NotPermitted | undefined;

  constructor({ access, commandRefusal, administrationRefusal, learner, replica, ...options }: ConnectionOptions) {
    super(options);
    this.generation = options.generation;
    this.#access = access;
    this.#administrationRefusal = administrationRefusal;
    const askReplica = access.staleReads === true ? this.context.send : undefined;
    this.session = this.attach(new Session({ access, commandRefusal, learner, replica, askReplica, ...this.context }));
  }

  /** The clock and timers of this client. */
  get time(): Time {
    return this.context;
  }

  /** Whether all replicas give a change the same revision. */
  get hasRevisions(): boolean {
    return this.#access.unordered !== true;
  }

  /** @throws WrongService if replicas may give a change different revisions */
  requireRevisions(): void {
    if (this.hasRevisions) return;
    const message =
      "this protocol has no revisions and no watches, because it orders only commands that interfere; multi has them";
    throw new WrongService({ message });
  }

  /** @throws NotPermitted. The nodes would not answer such a call. */
  requireAdministration(): void {
    if (this.#administrationRefusal !== undefined) throw this.#administrationRefusal;
  }

  /** @throws WrongService if the protocol has no leader, which ends leases */
  requireLeases(): void {
    this.requireLeader("leases", "end them");
  }

  /** @throws WrongService if the protocol has no leader */
  requireLeader(feature: string, task: string): void {
    if (this.#access.requests === "leader") return;
    throw new WrongService({
      message: `this protocol has no ${feature}, because it has no leader that could ${task}; multi and cheap have them`,
    });
  }
}
