/**
 * The key-value store for a node whose thread says on a channel that it starts, and does so once it hears "go". It ends when it
 * hears "end".
 */
import { BroadcastChannel, isMainThread } from "node:worker_threads";

export { newKeyValueMachine } from "@synod/store";

if (!isMainThread) {
  const channel = new BroadcastChannel("held-machine");
  await new Promise<void>((resolve) => {
    channel.onmessage = (message) => {
      if (Object(message).data === "end") process.exit();
      resolve();
    };
    channel.postMessage("starts");
  });
}
