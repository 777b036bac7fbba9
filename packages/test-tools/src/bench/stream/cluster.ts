/** Sends plain messages between the members of a cluster. */
import type { Cluster } from "@synod/cluster";
import { patient } from "../asking.ts";
import { newWriter, Viewer, type Stream, type StreamSettings } from "./stream.ts";

/**
 * The size of one call in bytes. It limits the number of large messages in a call, so that usually some are on their
 * way.
 */
const callBytes = 4 * 1024 * 1024;
const largeOfCall = 24;

/** @throws WrongService when the protocol has no plain messages */
export function clusterStream(
  cluster: Cluster,
  { nodes, senders, payloadBytes }: StreamSettings,
  failed: (reason: unknown) => void,
): Stream & { ready(): Promise<unknown> } {
  const members = Array.from({ length: nodes }, (_, index) => cluster.multicast(index + 1));
  const viewers = members.map(() => new Viewer());
  const count = Math.max(largeOfCall, Math.ceil(callBytes / payloadBytes));
  const view = async (viewer: Viewer, member: (typeof members)[number]): Promise<void> => {
    for await (const batch of member.batches()) {
      viewer.begin();
      batch.forEach(viewer.look);
    }
  };
  return {
    viewers,
    async ready() {
      await Promise.all(members.map((member) => member.sendEach(1, payloadBytes, newWriter(payloadBytes), patient)));
      members.forEach((member, index) => void view(viewers[index] ?? new Viewer(), member).catch(failed));
    },
    send(failed) {
      let running = true;
      const done = members.slice(0, senders).map(async (member) => {
        const write = newWriter(payloadBytes);
        while (running) await member.sendEach(count, payloadBytes, write, patient);
      });
      for (const each of done) each.catch(failed);
      return async () => {
        running = false;
        await Promise.all(done);
      };
    },
  };
}
