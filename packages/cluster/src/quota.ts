import { quotaWishOf, type QuotaWish } from "@synod/store/internal";
import { totalmem } from "node:os";
import type { CheckedOptions } from "./options.ts";

/** The quota that the nodes of this process wish. They share the memory of its machine or container. */
export function quotaOf({ quotaBytes }: CheckedOptions, nodes: number): QuotaWish {
  const memoryBytes = Math.min(totalmem(), process.constrainedMemory() || Infinity);
  return quotaWishOf(quotaBytes, memoryBytes / nodes);
}
