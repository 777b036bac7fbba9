/**
 * Runs of seeds and of small clusters. This part of the page is loaded only when it is needed, because it contains the
 * whole simulator.
 */
import { exhibits, filmSeed, filmSteps, isStepLink, readSeedLink, readStepLink } from "@synod/museum/internal";
import type { Recording } from "../state.ts";

/** @throws LinkError, or RangeError when there is no such run */
export function record(link: string): Recording {
  const film = isStepLink(link) ? filmSteps(readStepLink(link)) : filmSeed(readSeedLink(link));
  return { link: link.replace(/^#/, ""), film, exhibit: exhibits.find(({ name }) => name === film.bug) };
}
