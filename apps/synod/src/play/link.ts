/** Reads links of the playground from the command line. */
import {
  filmSteps,
  isExhibitLink,
  isSeedLink,
  isStepLink,
  readExhibitLink,
  readStepLink,
} from "@synod/museum/internal";
import { readLink } from "@synod/stage";
import type * as Effect from "effect/Effect";
import { readInput, type ProgramError } from "@synod/cli/failure";

export function checkLink(command: string, link: string): Effect.Effect<unknown, ProgramError> {
  return readInput(command, () => {
    if (isStepLink(link)) return filmSteps(readStepLink(link));
    return isSeedLink(link) || isExhibitLink(link) ? readExhibitLink(link) : readLink(link);
  });
}
