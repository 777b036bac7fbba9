/** `synod replay LINK`: repeats a run of the playground, with the same hash. */
import { filmExhibit, isExhibitLink, readExhibitLink } from "@synod/museum/internal";
import { filmSteps, isSeedLink, isStepLink, readSeedLink, readStepLink } from "@synod/museum/internal";
import { drawSequence, film, readLink, traceOf, type Film } from "@synod/stage/internal";
import * as Effect from "effect/Effect";
import { ProgramError, readInput, RuleBroken, type ReaderGone } from "@synod/cli/failure";
import { replay, type ReplaySettings } from "./replay.ts";
import { showSteps } from "./show-steps.ts";
import { print } from "@synod/cli/output";

export const replayLink = Effect.fnUntraced(function* (
  link: string,
  told: Pick<ReplaySettings, "messages" | "history" | "json">,
): Effect.fn.Return<void, ProgramError | ReaderGone | RuleBroken> {
  const { json, history } = told;
  if (isSeedLink(link)) return yield* replay({ ...(yield* readInput("replay", () => readSeedLink(link))), ...told });
  if (history !== undefined) {
    return yield* new ProgramError({ message: "--history: only the run of a seed has a history" });
  }
  const isExplored = isStepLink(link);
  const shown = yield* readInput("replay", () => {
    if (isExhibitLink(link)) return filmExhibit(readExhibitLink(link)).film;
    return isExplored ? filmSteps(readStepLink(link)) : film(readLink(link).play);
  });
  const steps = isExplored ? [...showSteps(shown), ""] : [];
  yield* print(
    json ? JSON.stringify(reportOf(shown)) : [...steps, drawSequence(traceOf(shown)), `hash ${shown.hash}`].join("\n"),
  );
  if (shown.breach !== undefined) return yield* new RuleBroken();
});

function reportOf(shown: Film) {
  const { hash, play, breach } = shown;
  return { ...traceOf(shown), moves: play.moves, hash, ...(breach === undefined ? {} : { breach }) };
}
