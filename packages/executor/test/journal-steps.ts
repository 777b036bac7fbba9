import { onTestFinished, vi } from "vitest";
import { Journal } from "../src/journal.ts";

/** Lists what executors do with their journals during this test. */
export function journalSteps(): string[] {
  const steps: string[] = [];
  for (const name of ["beginBase", "addPiece", "addWrites", "endBase"] as const) {
    const original = Journal.prototype[name];
    const spy = vi.spyOn(Journal.prototype, name).mockImplementation(function (this: Journal, ...given: unknown[]) {
      steps.push(name);
      Reflect.apply(original, this, given);
    });
    onTestFinished(() => spy.mockRestore());
  }
  return steps;
}
