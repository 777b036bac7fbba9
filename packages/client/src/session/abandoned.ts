/**
 * Waits for the answer to one attempt whose callers gave up before it was late. Without that, a client whose calls all have short
 * deadlines would stay with a node that has failed. The attempt is never repeated, and causes no copies of other requests.
 */
import type { Batch } from "./intake.ts";
import { isAwaited, type Answer, type Outstanding, type Registering, type Retried } from "./outstanding.ts";

export class Abandoned {
  attempt: Batch | Registering | undefined;
  /** The last ticket before the latest answer to a command. The leader of attempts up to it is only slow. */
  answeredTicket = 0;
  readonly #sent: Outstanding;

  constructor(sent: Outstanding) {
    this.#sent = sent;
  }

  readonly add = (attempt: Batch | Registering): void => {
    const isLeaderAlive = attempt.ticket <= this.answeredTicket && !this.#sent.asksReplica(attempt);
    if (!isLeaderAlive && !attempt.isRefused && !isAwaited(attempt)) this.attempt ??= attempt;
  };

  /** The answer to another read may come from other nodes, so it does not count. */
  answered(reply: Answer): void {
    const { attempt } = this;
    if (reply.kind !== "read") return this.forget({ atReplica: false });
    if (attempt === undefined || "encode" in attempt) return;
    if (reply.sequence === attempt.sequence || reply.sequence === attempt.emptyRead) this.attempt = undefined;
  }

  /** The replica or the leader has answered, or the client has left it. */
  forget({ atReplica }: { readonly atReplica: boolean }): void {
    if (this.attempt !== undefined && this.#sent.asksReplica(this.attempt) === atReplica) this.attempt = undefined;
  }

  /** Returns the attempt once, if the client should leave its nodes now. */
  takeLate(now: number): Retried | undefined {
    const { attempt } = this;
    if (attempt === undefined || now < attempt.retryAt) return undefined;
    this.attempt = undefined;
    const sent = this.#sent;
    const others = sent.all.filter((each) => !isAwaited(each) && sent.asksReplica(each) === sent.asksReplica(attempt));
    // A request whose callers wait longer finds the working nodes itself.
    if (others.some(({ sentAt }) => sentAt <= attempt.sentAt)) return undefined;
    // These went to the same nodes, so their silence must not count against the next ones.
    for (const each of others) each.isRefused = true;
    return attempt;
  }
}
