import { expect, test, vi } from "vitest";
import { begin } from "./changes.ts";

function draftOf(keys: readonly unknown[]) {
  const model = new Map(keys.map((key) => [key, 0]));
  const { change, draft } = begin(new Map(model));
  return { model, view: vi.spyOn(change, "view"), draft };
}

test("evicting the oldest key again and again takes linear time", () => {
  const { model, view, draft } = draftOf(Array.from({ length: 500 }, (_, index) => index));
  for (const key of model.keys()) {
    const keys = draft.keys();
    expect(keys.next().value).toBe(key);
    draft.delete(key);
    // A loop that ends with `break` also gets the second key.
    expect(keys.next().value).toBe([...model.keys()][Number(key) + 1]);
  }
  expect(view.mock.calls.length).toBeLessThan(6 * model.size);
});

test("evicting again and again takes linear time, also if some keys stay", () => {
  const { model, view, draft } = draftOf(Array.from({ length: 500 }, (_, index) => index));
  const staying = [0, 100, 300];
  for (let left = model.size - staying.length; left > 0; left--)
    for (const key of draft.keys()) if (!staying.includes(Number(key)) && draft.delete(key)) break;
  expect([...draft.keys()]).toEqual(staying);
  expect(view.mock.calls.length).toBeLessThan(15 * model.size);
});

test("after every sequence of five steps, new and running iterators give the keys of a Map", () => {
  const keys = ["a", NaN, undefined];
  type Step = (map: Map<unknown, number>, running: Iterator<unknown>) => unknown;
  const steps: Step[] = [
    ...keys.map(
      (key): Step =>
        (map) =>
          map.delete(key),
    ),
    (map) => void map.set(NaN, 1),
    (map) => map.clear(),
    (_, running) => running.next(),
  ];
  for (let number = 0; number < steps.length ** 5; number++) {
    const model = new Map(keys.map((key) => [key, 0]));
    const { draft } = begin(new Map(model));
    const [expected, found] = [model, draft].map((map) => {
      const running = map.keys();
      const digits = number.toString(steps.length).padStart(5, "0");
      return Array.from(digits, (digit) => [steps[Number(digit)]?.(map, running), ...map.keys()]);
    });
    expect(found).toEqual(expected);
  }
});
