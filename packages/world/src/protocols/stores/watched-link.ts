/** The link through which a client uses one lock. It shows the answers to the checker of queues, and measures how long they take. */
import type { LockLink } from "@synod/client/internal/routines";
import { readLockReply } from "@synod/store/internal";
import { ByteReader, ByteWriter } from "@synod/wire";
import type { LockQueueChecker } from "../../check/lock-queues.ts";

export class WatchedLink implements LockLink {
  readonly time: LockLink["time"];
  readonly session: LockLink["session"];
  readonly #link: LockLink;
  /** When each command was sent, and answered. */
  readonly #calls: { readonly sentAt: number; answeredAt?: number }[] = [];

  constructor(link: LockLink, name: string, checker: LockQueueChecker) {
    this.#link = link;
    this.time = link.time;
    this.session = {
      submitQuery: (...query) => link.session.submitQuery(...query),
      submitCommand: (encode, decode, ...rest) => {
        const command = new ByteWriter();
        encode(command);
        const isTold = checker.asks(command.view(), name);
        const index = this.#calls.length;
        const sentAt = this.time.now();
        this.#calls.push({ sentAt });
        const watched: typeof decode = (reply) => {
          this.#calls[index] = { sentAt, answeredAt: this.time.now() };
          isTold(readLockReply(new ByteReader(reply.source, reply.offset, reply.endOffset)).token);
          return decode(reply);
        };
        link.session.submitCommand(encode, watched, ...rest);
      },
    };
  }

  get isClosed(): boolean {
    return this.#link.isClosed;
  }

  /** The longest wait for the answer to a command so far. */
  get slowestMs(): number {
    return Math.max(0, ...this.#calls.map(({ sentAt, answeredAt = this.time.now() }) => answeredAt - sentAt));
  }
}
