/**
 * Proposes the conversion of the store of an earlier release, as a client within the thread of a node. It needs a session,
 * because a store without revisions ignores commands that have none.
 */
import type { Host } from "@synod/driver";
import { encodeClose, encodeOpen, ReplyReader, RequestWriter } from "@synod/machines";
import { addressOf, maxNode, tickMilliseconds } from "@synod/protocol/internal";
import type { Access, AnyMessage, Request, Response } from "@synod/protocol";
import type { Write } from "@synod/store/internal";
import { randomInt } from "node:crypto";

/** There may be no leader yet, so the proposal is repeated after this many ticks. */
const againTicks = 100 / tickMilliseconds;
/** The node admits no other client meanwhile, so any address will do. */
const client = addressOf("client", maxNode);

export interface MigratingNode {
  readonly node: number;
  readonly access: Access;
  /** The next commands that its store needs. */
  readonly commands: () => readonly Write[];
  /** 0 if none is known. It may run the previous release, which would not propose them itself. */
  readonly leader: () => number;
}

/** Resolves when the store of this node is converted. Call this when its replica has read its snapshot. */
export function migrateStore(host: Host<AnyMessage>, { node, access, commands, leader }: MigratingNode): Promise<void> {
  if (access.unordered === true || commands().length === 0) return Promise.resolve();
  const { promise, resolve } = Promise.withResolvers<void>();
  const sender = { client, replyTo: node };
  const learner = addressOf("learner", node);
  let sequence = 0;
  let ticks = 0;
  const opened: number[] = [];

  function propose(command: Uint8Array): void {
    const request: Request = { kind: "Request", sequence: ++sequence, command };
    host.send(learner, access.requests === "member" ? learner : addressOf("proposer", leader() || node), request);
  }

  host.attach(client, {
    post(_from, message) {
      const reply = message.kind === "Response" ? new ReplyReader().read((message as Response).reply) : undefined;
      if (reply?.kind === "opened") opened.push(reply.session);
    },
    get busy() {
      return opened.length > 0;
    },
    turn() {
      for (const session of opened.splice(0)) {
        const request = new RequestWriter();
        request.begin({ ...sender, session, sequence: 1, acknowledged: 1 });
        const writes = commands();
        for (const write of writes) request.add(write);
        if (writes.length > 0) propose(request.take());
        propose(encodeClose(sender, session));
      }
    },
    tick() {
      if (commands().length === 0) {
        host.detach(client);
        resolve();
      } else if (++ticks % againTicks === 0) propose(encodeOpen(sender, randomInt(2 ** 47)));
    },
  });
  return promise;
}
