/** The cluster keeps running when the code of its user fails. */
import { defineMachine } from "@synod/machines";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { expect, onTestFinished, test, vi } from "vitest";
import { Cluster } from "../src/index.ts";
import { modulesOf } from "../src/defined-machines.ts";
import { dear } from "./dear/mistaken-machines.ts";
import { newFolder } from "./folders.ts";
import { patient, soon } from "./load.ts";
import { unawaited } from "./unawaited.ts";
import { exiting, free, paid } from "./mistaken-machines.ts";

test("a promise that a command leaves behind is reported, and changes nothing", async () => {
  const notices: string[] = [];
  const onNotice = (notice: string): number => notices.push(notice);
  await using cluster = await Cluster.start({ nodes: 1, placement: "node", machines: [unawaited], onNotice });
  const client = cluster.clientOf(unawaited);
  for (const count of [-1, -2, -3]) expect(await client.add(-1, patient)).toBe(count);
  await client.addLater(undefined, patient);
  await vi.waitFor(() => expect(notices).toHaveLength(2), soon);
  expect(notices[0]).toMatch(/^node 1 learner: a machine started work .* RangeError: negative, at check .*unawaited/);
  expect(notices[1]).toContain("belongs to a call that has ended");
  expect(await client.add(4, patient)).toBe(1);
});

test.each([
  ["throws", (): never => JSON.parse("{") as never],
  ["rejects", () => Promise.reject(new SyntaxError("no log"))],
])("a logger that %s does not disturb the removal of a node, and its notice goes to stderr", async (_, log) => {
  const printed = vi.spyOn(console, "error").mockImplementation(() => undefined);
  onTestFinished(() => printed.mockRestore());
  await using cluster = await Cluster.start({ placement: "cluster", onNotice: log as () => void });
  await cluster.remove(3);
  await vi.waitFor(async () => expect((await cluster.status()).roles).toHaveLength(6), soon);
  expect(printed.mock.calls.join()).toMatch(/node 3 was removed.*\nsynod: onNotice failed with SyntaxError/);
});

test("the executor runs the given definition, although its module has made another with the same name and version", async () => {
  await using cluster = await Cluster.start({ nodes: 1, placement: "node", machines: [paid] });
  expect(await cluster.clientOf(paid).price(100, patient)).toBe(105);
});

test("the executor runs the given definition, although its module imports another one from a file with the same name", async () => {
  await using cluster = await Cluster.start({ nodes: 1, placement: "node", machines: [dear] });
  expect(await cluster.clientOf(dear).price(100, patient)).toBe(109);
});

test("the definitions of a CommonJS bundle are told apart, although each has its own empty import.meta", () => {
  const define = () => defineMachine({}, { name: "bundled", version: 1, initial: () => ({}), commands: {} });
  const variants = modulesOf([define(), define()]).flatMap(({ machines = [] }) =>
    machines.map(({ variant }) => variant),
  );
  expect(variants).toEqual([0, 1]);
});

/** The definition `free`, as if it came from a file with this text. */
function inFile(name: string, text: string) {
  const path = join(newFolder(), name);
  writeFileSync(path, text);
  return { ...free, url: pathToFileURL(path).href };
}

test.each(["enum Fee { low }", 'import "./fees";'])(
  "a start names the module that Node cannot import: %s",
  async (text) => {
    await expect(Cluster.start({ nodes: 1, placement: "node", machines: [inFile("shop.mts", text)] })).rejects.toThrow(
      /a worker thread cannot import .*shop\.mts: .*use no enums/s,
    );
  },
);

test("a start names the machine whose initial state ends its thread", async () => {
  const starting = Cluster.start({ nodes: 1, placement: "node", machines: [exiting], onNotice: () => undefined });
  await expect(starting).rejects.toThrow(/initial of the machine exiting was aborted.*code 3/);
});

test("the script that pm2 imports counts as the program", () => {
  onTestFinished(() => void vi.unstubAllEnvs());
  vi.stubEnv("pm_exec_path", join(import.meta.dirname, "mistaken-machines.ts"));
  // A process that such a program starts inherits the variable.
  expect(modulesOf([free])).toMatchObject([{ isProgram: false }]);
  const { argv } = process;
  onTestFinished(() => void (process.argv = argv));
  process.argv = ["node", "/opt/pm2/lib/ProcessContainerFork.js"];
  expect(modulesOf([free])).toMatchObject([{ isProgram: true }]);
});
