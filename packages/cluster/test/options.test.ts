import { QuorumError } from "@synod/protocol";
import * as Effect from "effect/Effect";
import { expect, test, vi } from "vitest";
import { relative, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { Cluster, ConfigurationError, type ClusterOptions } from "../src/index.ts";
import { keyValueModule, loadMachineIdentity, loadMachineName, type MachineIdentity } from "../src/machine-module.ts";
import { checkOptions } from "../src/options.ts";
import { newFolder } from "./folders.ts";
import { patient } from "./load.ts";

const brokenModule = "data:text/javascript,throw new Error('no module today')";
const machines = new URL("./machines.ts", import.meta.url).href;

/** Starts a cluster with invalid options, and returns the error. */
async function refusal(options: unknown): Promise<ConfigurationError> {
  // Values from JavaScript or from a file are not checked by the compiler.
  const failure: unknown = await Cluster.start(options as ClusterOptions).then(
    async (cluster) => {
      await cluster.close();
      return "it started";
    },
    (reason: unknown) => reason,
  );
  expect(failure).toBeInstanceOf(ConfigurationError);
  return failure as ConfigurationError;
}

test.each([
  [null, /expected options, such as .*, got null/],
  [{ nodes: 0 }, /nodes/],
  [{ nodes: 31 }, /nodes/],
  [{ nodes: 2.5 }, /nodes/],
  [{ nodes: "3" }, /nodes/],
  [{ data: "" }, /data/],
  [{ placement: "process" }, /placement/],
  [{ learning: "never" }, /learning/],
  [{ protocol: "fast", recovery: "none" }, /recovery/],
  [{ protocol: "generalized", recovery: "uncoordinated" }, /recovery: generalized does not have this option/],
  [{ reads: "guessed" }, /reads/],
  [{ protocol: "cheap", reads: "leased" }, /reads: cheap does not have this option/],
  [{ electionTimeoutMs: 199 }, /electionTimeoutMs: expected a whole number from 200 to 2000/],
  [{ electionTimeoutMs: 2001 }, /electionTimeoutMs: expected a whole number from 200 to 2000/],
  [{ protocol: "fast", electionTimeoutMs: 1000 }, /electionTimeoutMs: fast does not have this option/],
  [{ signatures: "elsewhere" }, /signatures/],
  [{ snapshotBytes: 0 }, /snapshotBytes/],
  [{ segmentBytes: -1 }, /segmentBytes/],
  [{ nodse: 3 }, /nodse/],
  [{ machine: { url: "" } }, /machine/],
  [{ quorums: { phase1: "2" } }, /phase1/],
  [{ quorums: { phase1: 2, phase3: 2 } }, /quorums: the sizes of multi are phase1, phase2; got phase3/],
  [{ protocol: "byzantine", quorums: { phase1: 3 } }, /quorums: the sizes of byzantine are quorum, faults; got phase1/],
  [{ protocol: "two-phase", quorums: { phase1: 2 } }, /quorums: two-phase has none/],
])("%j is refused by the name of the option", async (options, name) => {
  expect((await refusal(options)).message).toMatch(name);
});

test("an undefined option has its default", async () => {
  const names = ["protocol", "nodes", "placement", "quorums", "learning", "recovery", "reads", "signatures"];
  const more = ["machine", "snapshotBytes", "segmentBytes", "onNotice"];
  const options: unknown = Object.fromEntries([...names, ...more].map((name) => [name, undefined]));
  const given = await Effect.runPromise(checkOptions(options as ClusterOptions));
  expect(given).toEqual(await Effect.runPromise(checkOptions({})));
});

test("quorums without a common member are refused with an example", async () => {
  const failure = await refusal({ nodes: 3, quorums: { phase1: 1, phase2: 1 } });
  expect(failure.message).toContain("quorums do not intersect: phase 1 {1} and phase 2 {2}");
  expect(failure.cause).toBeInstanceOf(QuorumError);
});

test("acceptors of Fast Paxos recover by themselves with the option for it", async () => {
  for (const [recovery, ballot] of [
    [undefined, 0],
    ["uncoordinated", 2],
  ] as const) {
    await using cluster = await Cluster.start({
      protocol: "fast",
      placement: "node",
      ...(recovery === undefined ? {} : { recovery }),
    });
    await cluster.client().put("key", "value", patient);
    // The leader recovers from ballot 0 of its term, the acceptors from ballot 2. Late acceptors promise only the term.
    const promised = async (): Promise<readonly number[]> => {
      const { roles } = await cluster.status();
      const acceptors = roles.filter(({ role }) => role === "acceptor");
      return acceptors.map(({ report }) => Number(report?.status.ballot) % 5);
    };
    await vi.waitFor(async () => expect(await promised()).toContain(ballot), { timeout: 60_000 });
    if (recovery === undefined) expect(await promised()).not.toContain(2);
  }
});

test.each([
  ["byzantine", 4, { quorum: 3, faults: 0 }, { quorum: 3, faults: 0 }],
  ["byzantine", 10, { faults: 1 }, { quorum: 6, faults: 1 }],
  ["fast-byzantine", 4, { faults: 1, fastFaults: 0 }, { faults: 1, fastFaults: 0, learn: 4 }],
  ["fast", 4, { fast: 4 }, { phase1: 3, phase2: 3, fast: 4 }],
  ["multi", 3, { phase1: 3 }, { phase1: 3, phase2: 2 }],
])("%s of %i nodes has quorums of %j, and the usual ones for the rest", async (protocol, nodes, quorums, expected) => {
  const checked = await Effect.runPromise(checkOptions({ protocol, nodes, quorums }));
  expect(checked.plan.quorums).toEqual(expected);
});

test("a quorum with more acceptors than exist is refused", async () => {
  expect((await refusal({ nodes: 3, quorums: { phase1: 4, phase2: 1 } })).message).toContain("1 to 3");
});

test.each([
  ["volatile", () => ({})],
  ["durable", () => ({ data: newFolder() })],
])("a machine that is none is refused before any thread starts, %s", async (_name, where) => {
  const withMachine = (url: string, factory: string): Promise<ConfigurationError> =>
    refusal({ ...where(), machine: { url, factory } });
  const file = fileURLToPath(machines);
  const cases: readonly (readonly [url: string, factory: string, message: string])[] = [
    ["file:///nowhere/machine.ts", "newCounter", "there is no file /nowhere/machine.ts; "],
    ["./nowhere.ts", "newCounter", `there is no file ${resolve("nowhere.ts")}; a path is relative to the working`],
    ["nowhere.ts", "newCounter", `there is neither a file ${resolve("nowhere.ts")} nor a package nowhere.ts`],
    [brokenModule, "newCounter", `${brokenModule} cannot be imported: Error: no module today`],
    [machines, "newNothing", `${file} does not export newNothing; it exports nameless, newCounter, newCounterAgain, `],
    [machines, "notAFunction", `${file} exports notAFunction as a number: expected a function that makes the state`],
    [machines, "nameless", `nameless of ${file} made an object without name, apply, query, snapshot, restore`],
    [machines, "restoringLater", `restoringLater of ${file} made a machine whose restore is asynchronous`],
    [machines, "throwing", `throwing of ${file} threw: Error: no machine today`],
  ];
  for (const [url, factory, message] of cases) {
    expect((await withMachine(url, factory)).message).toContain(`machine: ${message}`);
  }
});

test("the module of a machine may be a URL, a relative path or a package", async () => {
  const path = relative(process.cwd(), fileURLToPath(machines));
  const name = (url: string | URL, factory = "newCounter"): Promise<string> =>
    Effect.runPromise(
      checkOptions({ machine: { url, factory } }).pipe(
        Effect.flatMap(({ machine = keyValueModule }) => loadMachineName(machine)),
      ),
    );
  for (const url of [machines, new URL(machines), path, `./${path}`, resolve(path)]) {
    expect(await name(url)).toBe("counter/1");
  }
  expect(await name("@synod/machines", "newKeyValueMachine")).toBe("kv/1");
});

test("machines with the same name and different versions are distinguished", async () => {
  const identityOf = (factory: string): Promise<MachineIdentity> =>
    Effect.runPromise(loadMachineIdentity({ url: machines, factory }));
  expect(await identityOf("newCounter")).toEqual({ name: "counter/1", behaviour: "counter/1" });
  expect(await identityOf("newCounterAgain")).toEqual({
    name: "counter/1",
    version: "2",
    behaviour: "counter/1 version 2",
  });
});

test("options that were not awaited are refused, because the cluster would run in memory", async () => {
  await expect(Cluster.start(Promise.resolve({ data: "data" }) as never)).rejects.toThrow("got a promise; await it");
});

test.each([undefined, null, ""])(
  "the data folder %j is refused, because it may be a variable that is not set",
  async (data) => {
    await expect(Cluster.start({ data: data as never })).rejects.toThrow(
      "to keep all data only in memory, leave the option out",
    );
  },
);
