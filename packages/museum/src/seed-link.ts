/**
 * A run of a seed as a link, which `synod replay` takes:
 *
 *     seed/4/exhibit-lowest-value/only-5.6.7/clients-2
 */
import { LinkError } from "@synod/stage/internal";
import { usualProtocol, type SeedRun, type Target } from "./seeds.ts";

export const isSeedLink = (text: string): boolean => /^([^#]*#)?seed\//.test(text.trim());

/** @throws LinkError */
export function readSeedLink(text: string): SeedRun {
  const [, seed = "", ...parts] = text
    .trim()
    .replace(/^[^#]*#/, "")
    .replace(/\/$/, "")
    .split("/");
  let target: Target = { kind: "protocol", name: usualProtocol };
  const options = new Map<string, string>();
  for (const part of parts) {
    const [, name = "", value = ""] =
      /^(protocol|exhibit|nodes|liars|length|faults|only|clients)-([a-z0-9.-]{1,400})$/.exec(part) ?? [];
    if (name === "")
      throw new LinkError(`expected a part such as only-3.5 or clients-2, got ${JSON.stringify(part.slice(0, 80))}`);
    if (name === "protocol" || name === "exhibit") target = { kind: name, name: value };
    else options.set(name, value);
  }
  const numberOf = (name: string): number | undefined => {
    const value = options.get(name);
    return value === undefined ? undefined : wholeNumber(name, value);
  };
  const only = options.get("only");
  return {
    ...{ seed: wholeNumber("seed", seed), target },
    ...{ nodes: numberOf("nodes"), liars: numberOf("liars"), length: numberOf("length"), clients: numberOf("clients") },
    faults: options.get("faults")?.split("."),
    only: only === "none" ? [] : only?.split(".").map((index) => wholeNumber("only", index)),
  };
}

function wholeNumber(name: string, text: string): number {
  const number = /^\d{1,16}$/.test(text) ? Number(text) : NaN;
  if (!Number.isSafeInteger(number))
    throw new LinkError(`${name}: expected a whole number, got ${JSON.stringify(text)}`);
  return number;
}
