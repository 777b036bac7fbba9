/** The name of a cluster says with which store it begins. */
import { expect, test } from "vitest";
import { formatOf, newClusterName } from "../src/cluster-name.ts";

test("every new cluster has the present format, whatever its random digits are", () => {
  const names = Array.from({ length: 1000 }, newClusterName);
  expect(new Set(names.map(formatOf))).toEqual(new Set([5]));
  expect(new Set(names).size).toBe(1000);
});
