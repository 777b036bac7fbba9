/** Two instances of a service: a process whose event loop a step blocks, and this one, which would take over its work. */
import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { patiently, Peers, secret } from "./peers.ts";
import { Script } from "./program.ts";

/** The step `render` blocks after a line of input. The job and the step `send` end soon after that, and `ship` never does. */
const service = `
  import { connect } from "synod";
  import { keysFromSecret } from "synod/node";
  import { once } from "node:events";

  const [, , endpoint, secret] = process.argv;
  const cluster = await connect({ endpoints: [endpoint], tls: keysFromSecret(secret), deadlineMs: 90_000 });
  const rendered = Promise.withResolvers();
  const begin = (name, work) => () => (console.log(name), work());
  const define = (name, work) => cluster.workflow(name, (run) => run.step(name, begin(name, work)));

  define("render", async () => {
    await once(process.stdin, "data");
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 6000);
    rendered.resolve();
  });
  define("send", () => rendered.promise);
  define("ship", () => new Promise(() => undefined));
  cluster.queue("jobs").work(begin("job", () => rendered.promise), { visibilityTimeoutMs: 4000 });
`;

test("an instance keeps its work while a step blocks it, and loses it when it is killed", async () => {
  const peers = await Peers.of(1);
  peers.start(0, [0]);
  mkdirSync(join(peers.folder, "node_modules"));
  symlinkSync(join(import.meta.dirname, "../../.."), join(peers.folder, "node_modules/synod"));
  writeFileSync(join(peers.folder, "service.mjs"), service);
  const first = new Script(join(peers.folder, "service.mjs"), peers.addressOf(0), secret);
  await using second = await peers.connect([0]);
  const patient = { deadlineMs: patiently.timeout };
  const names = ["render", "send", "ship"];
  const jobs = second.queue("jobs");
  await jobs.add("data", patient);
  for (const name of names) await second.workflow(name).start(undefined, { id: "run", ...patient });
  await first.answered(4);

  const takenOver: string[] = [];
  const shipped = Promise.withResolvers<number>();
  const takeOver = (name: string): void => {
    takenOver.push(name);
    if (name === "ship") shipped.resolve(performance.now());
  };
  for (const name of names) second.workflow(name, (run) => run.step(name, () => takeOver(name)));
  await using _ = jobs.work(() => takeOver("job"));

  first.send("block\n");
  for (const name of ["render", "send"])
    await expect.poll(() => second.workflow(name).get("run"), patiently).toMatchObject({ state: "completed" });
  await expect.poll(() => jobs.counts(), patiently).toEqual({ waiting: 0, delayed: 0, active: 0, dead: 0 });
  expect(takenOver).toEqual([]);

  const killedAtMs = performance.now();
  const { stderr } = await first.signal("SIGKILL");
  expect((await shipped.promise) - killedAtMs).toBeLessThan(5000);
  expect(first.rest().toSorted()).toEqual(["job", ...names]);
  expect(stderr).toBe("");
});
