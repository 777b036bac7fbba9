/** The tags of runs, and the filter by them. An address has them as a JSON object. */
import type { RunSummary } from "@synod/cli/console-api";
import type { JSX } from "preact";
import { linkTo, type Parameters } from "../address.ts";
import { Search } from "../parts.tsx";

type Tags = RunSummary["tags"];

export function tagsOf(json = "{}"): Tags {
  try {
    return Object(JSON.parse(json));
  } catch {
    // The server gets the same tags, and its refusal is shown.
    return {};
  }
}

function linkWith({ workflow, state }: Parameters, tags: Tags): string {
  return linkTo("runs", { workflow, state, tags: Object.keys(tags).length === 0 ? undefined : JSON.stringify(tags) });
}

/** Each tag narrows the list with these parameters. */
export function TagLinks({ tags, list }: { readonly tags: Tags; readonly list: Parameters }): JSX.Element {
  return (
    <>
      {Object.entries(tags).map(([name, value]) => (
        <a class="badge tag" href={linkWith(list, { ...tagsOf(list["tags"]), [name]: value })}>
          {name}={value}
        </a>
      ))}
    </>
  );
}

export function TagFilter({ list }: { readonly list: Parameters }): JSX.Element {
  const chosen = tagsOf(list["tags"]);
  const adding = (typed: string): string => {
    const [name = "", ...value] = typed.split("=");
    return linkWith(list, { ...chosen, [name.trim()]: value.join("=").trim() });
  };
  const without = (name: string): string =>
    linkWith(list, Object.fromEntries(Object.entries(chosen).filter(([each]) => each !== name)));
  return (
    <div class="tags">
      <Search label="Tag, as name=value" verb="Filter" isRequired pattern=".+=.+" linkOf={adding} />
      {Object.entries(chosen).map(([name, value]) => (
        <a class="badge tag" href={without(name)} aria-label={`Remove the filter ${name}=${value}`}>
          {name}={String(value)} ×
        </a>
      ))}
    </div>
  );
}
