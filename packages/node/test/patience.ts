/** Functions that wait as long as a busy machine needs. */
import type { ChangeMade } from "@synod/client";
import { vi } from "vitest";

export const patient = { deadlineMs: Infinity };
export const soon = { timeout: 60_000 };

/** Repeats a change as long as the new members do not all answer in time. */
export function changed(change: () => Promise<ChangeMade>): Promise<ChangeMade> {
  const attempt = (): Promise<ChangeMade | undefined> =>
    change().catch((failure: unknown) => {
      if (String(failure).includes("too few of the new members")) return undefined;
      throw failure;
    });
  return vi.waitUntil(attempt, soon);
}
