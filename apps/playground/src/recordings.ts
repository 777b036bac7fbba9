/** The runs of exhibits and of small clusters. This part of the page is loaded only when it is needed. */
import * as museum from "@synod/museum/internal/pictures";
import type { Recording } from "./state.ts";

/**
 * @returns the name of the exhibit, if it has no script
 * @throws LinkError, or RangeError when there is no such run
 */
export function record(link: string): Recording | string {
  if (museum.isStepLink(link)) {
    const film = museum.filmSteps(museum.readStepLink(link));
    return { link, film, exhibit: museum.exhibits.find(({ name }) => name === film.bug) };
  }
  const { exhibit, hasBug } = museum.readExhibitLink(link);
  if (museum.scriptOf(exhibit.name) === undefined) return exhibit.name;
  return { link: museum.writeExhibitLink(exhibit.name, hasBug), exhibit, ...museum.filmExhibit({ exhibit, hasBug }) };
}
