/**
 * Fault: the clock of a node jumps, as if somebody had set it. This changes the time of day, but not the time since the
 * machine started.
 */
import { writeFile } from "node:fs/promises";
import { hasFakeClock, clockFile } from "../clock.ts";
import type { Fault } from "./fault.ts";

/** One hour ahead, in seconds. The certificates are still valid then. */
const jump = "+3600";

export const clock: Fault = {
  about: "the clock of a node jumps an hour ahead, and back",
  machines: 1,
  impossible: () => (hasFakeClock ? undefined : "libfaketime is not installed"),
  async begin(_world, [{ tenant }]) {
    if (tenant === undefined) return async () => undefined;
    const file = clockFile(tenant.folder);
    await writeFile(file, jump);
    return () => writeFile(file, "+0");
  },
};
