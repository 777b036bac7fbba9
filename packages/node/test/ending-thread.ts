/** The key-value store in a worker thread that ends when a test asks for that. */
import { BroadcastChannel, isMainThread } from "node:worker_threads";

if (!isMainThread) new BroadcastChannel("end the thread").onmessage = () => process.exit(1);

export { newKeyValueMachine } from "@synod/store";
