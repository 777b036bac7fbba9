/** An executor without a cluster, and the format of its calls. */
export { encodeCommand, readOutcome } from "@synod/machines/internal";
export { TestNode } from "./test-node.ts";
