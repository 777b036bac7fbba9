/** Tells a test which threads import a module with machines. */
import { defineMachine } from "@synod/machines";
import { BroadcastChannel, threadId } from "node:worker_threads";
import { seatsV1 } from "./released-machines.ts";

export const importers = "importers";
const channel = new BroadcastChannel(importers);
channel.postMessage(threadId);
channel.close();

export const seatsWithReport = defineMachine(import.meta, {
  name: "seats",
  version: 1,
  initial: seatsV1.initial,
  errors: seatsV1.errors,
  commands: seatsV1.commands,
});
