/**
 * Tests `synod museum`: the checkers find a known bug, and the correct code passes.
 */
import { exhibits } from "@synod/simulator";
import { expect, test } from "vitest";
import { museumOn, type MuseumReport } from "../src/check/museum.ts";
import { printedBy, printedWhenInterrupted } from "./interrupt.ts";
import { poolHere } from "./pool-here.ts";
import { runHere } from "../../../apps/synod/test/run-here.ts";

test("an exhibit is printed as JSON", async () => {
  const printed = await printedBy(museumOn(poolHere, { name: "promise-not-persisted", json: true }));
  const { total, caught, interrupted, exhibits: reports } = JSON.parse(printed) as MuseumReport;
  expect({ total, caught, interrupted }).toEqual({ total: 1, caught: 1, interrupted: false });
  expect(reports).toMatchObject([
    {
      name: "promise-not-persisted",
      caught: true,
      seeds: expect.any(Number),
      checker: expect.stringMatching(/^[a-z]/),
    },
  ]);
});

test("an exhibit is printed with its story, and with the command that repeats the run", async () => {
  const exhibit = exhibits.find(({ name }) => name === "promise-not-persisted");
  const { code, stdout } = await runHere(["museum", "promise-not-persisted"]);
  expect(code).toBe(0);
  expect(stdout).toContain(exhibit?.story);
  expect(stdout).toContain(`Source: ${exhibit?.source}`);
  expect(stdout).toMatch(/\n1 of 1 caught\n$/);
  const command = /^npx synod (replay .*)$/m.exec(stdout)?.[1] ?? "";
  expect(await runHere(command.split(" "))).toMatchObject({ code: 1, stderr: "" });
});

test("all stories are printed as a page, or as JSON", async () => {
  const page = await runHere(["museum", "--stories"]);
  expect(page).toMatchObject({ code: 0, stderr: "" });
  for (const { name } of exhibits) expect(page.stdout).toContain(`\n## ${name}\n`);
  expect(page.stdout).toContain(exhibits[0]?.story);
  const { stdout } = await runHere(["museum", "--stories", "--json"]);
  expect(JSON.parse(stdout)).toHaveLength(exhibits.length);
});

test.each([true, false])(
  "after an interruption, the report covers the exhibits until then (json: %s)",
  async (json) => {
    const printed = await printedWhenInterrupted((hear) => museumOn(poolHere, { name: undefined, json }, hear));
    const total = exhibits.length;
    if (!json)
      return expect(printed).toMatch(
        new RegExp(`\\nINTERRUPTED after \\d+ of ${total} exhibits: \\d+ caught until then\n$`),
      );
    const report = JSON.parse(printed) as MuseumReport;
    expect(report).toMatchObject({ total, interrupted: true });
    expect(report.exhibits.length).toBeGreaterThan(0);
    expect(report.exhibits.length).toBeLessThan(total);
  },
);
