/** `synod museum --list` and `--stories`: describe the exhibits without running them. */
import { exhibits, type Exhibit } from "@synod/simulator";
import type * as Effect from "effect/Effect";
import type { ProgramError, ReaderGone } from "@synod/cli/failure";
import { print } from "@synod/cli/output";

/** Prints the name and a short description of each exhibit. */
export function listExhibits(json: boolean): Effect.Effect<void, ProgramError | ReaderGone> {
  const listed = exhibits.map(({ name, title, simulation }) => ({ name, protocol: simulation.name, title }));
  const width = Math.max(...listed.map(({ name }) => name.length));
  const lines = listed.map(({ name, title }) => `${name.padEnd(width)}  ${title}`);
  return print(json ? JSON.stringify(listed) : lines.join("\n"));
}

/** Prints all stories as a page in Markdown. */
export function tellStories(json: boolean): Effect.Effect<void, ProgramError | ReaderGone> {
  const told = exhibits.map(({ name, title, story, source, simulation }) => ({
    name,
    protocol: simulation.name,
    title,
    story,
    source,
  }));
  return print(json ? JSON.stringify(told) : ["# The museum", ...exhibits.map(chapter)].join("\n\n"));
}

function chapter({ name, title, story, source, simulation }: Exhibit): string {
  return [`## ${name}`, `${title}. In ${simulation.name}.`, story, `Source: ${source}`].join("\n\n");
}
