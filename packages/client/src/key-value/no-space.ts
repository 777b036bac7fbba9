import { StoreError } from "@synod/store";

/** The pause before work that waits anyway tries a refused write again. */
export const noSpacePauseMs = 500;

/** Whether the store has refused a write because of its quota. */
export function isNoSpace(failure: unknown): boolean {
  return failure instanceof StoreError && failure.reason === "noSpace";
}
