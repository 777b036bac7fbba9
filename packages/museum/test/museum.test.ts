import { expect, test } from "vitest";
import { exhibits, found } from "../src/internal.ts";
import { expected } from "./visits.ts";

test("each exhibit has a unique name, a story, a source and a seed", () => {
  const names = exhibits.map(({ name }) => name);
  expect(new Set(names).size).toBe(names.length);
  for (const { name, title, story, source } of exhibits) {
    expect(name).toMatch(/^[a-z]+(-[a-z0-9]+)*$/);
    expect(found[name]?.seed, name).toBeGreaterThan(0);
    expect(title.length, name).toBeGreaterThan(20);
    expect(story.length, name).toBeGreaterThan(150);
    expect(source.length, name).toBeGreaterThan(5);
  }
});

test("every pattern for expected checkers matches an exhibit", () => {
  const patterns = expected.flatMap(([{ source }]) => source.replaceAll(/^\^\(?|\)?\$$/g, "").split("|"));
  for (const pattern of patterns) {
    expect(
      exhibits.some(({ name }) => new RegExp(`^${pattern}$`).test(name)),
      pattern,
    ).toBe(true);
  }
});
