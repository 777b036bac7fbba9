/**
 * The links of exhibits: `exhibit/lowest-value` runs the script with the bug, and `exhibit/lowest-value/correct` without it.
 */
import { LinkError, linkIn } from "@synod/stage/internal";
import type { Exhibit } from "../exhibit.ts";
import { exhibits } from "../exhibits.ts";

export interface ExhibitLink {
  readonly exhibit: Exhibit;
  readonly hasBug: boolean;
}

export const isExhibitLink = (text: string): boolean => linkIn(text).startsWith("exhibit/");

export const writeExhibitLink = (name: string, hasBug = true): string => `exhibit/${name}${hasBug ? "" : "/correct"}`;

/**
 * The link of a seed of an exhibit leads to that exhibit, too.
 *
 * @throws LinkError
 */
export function readExhibitLink(text: string): ExhibitLink {
  const link = linkIn(text);
  const isSeed = link.startsWith("seed/");
  const form = isSeed ? /\/exhibit-([^/]*)/ : /^exhibit\/([^/]*)(\/correct)?(?:\/at-\d{1,5})?$/;
  const [, name, correct] = form.exec(link) ?? [];
  if (name === undefined && isSeed) {
    throw new LinkError(`the playground does not run seeds: npx synod replay ${link.slice(0, 400)} prints this run`);
  }
  const exhibit = exhibits.find((each) => each.name === name);
  if (exhibit !== undefined) return { exhibit, hasBug: correct === undefined };
  throw new LinkError(
    `there is no exhibit ${JSON.stringify((name ?? link).slice(0, 80))}: synod museum --list names them`,
  );
}
