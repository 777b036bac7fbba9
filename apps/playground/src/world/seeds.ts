/**
 * Runs of seeds and of small clusters. This part of the page is loaded only when it is needed, because it contains the
 * whole simulator.
 */
import { filmSeed, filmSteps, isStepLink, readSeedLink, readStepLink } from "@synod/museum/internal";
import type { Film } from "@synod/stage";

/** @throws LinkError, or RangeError when there is no such run */
export function filmRun(link: string): Film {
  return isStepLink(link) ? filmSteps(readStepLink(link)) : filmSeed(readSeedLink(link));
}
