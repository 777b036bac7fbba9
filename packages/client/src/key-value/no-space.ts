import { StoreError } from "@synod/machines";

/** Whether the store has refused a write because of its quota. */
export function isNoSpace(failure: unknown): boolean {
  return failure instanceof StoreError && failure.reason === "noSpace";
}
