// A schedule adds jobs to a queue, and a worker does them. One job fails once, and another one fails every time.
// Run it with `npx node examples/11-queue.ts`.
import assert from "node:assert/strict";
import { Cluster } from "synod";

const cluster = await Cluster.start({ nodes: 3 });
const letters = cluster.queue<{ to: string }>("letters", { attempts: 2, backoffMs: 50 });

const written: string[] = [];
const failures: unknown[] = [];
const finished = Promise.withResolvers<void>();
const finishIfDone = () => written.length === 2 && failures.length === 3 && finished.resolve();
const worker = letters.work(
  ({ data, attempt }) => {
    if (data.to === "Nobody" || (data.to === "Grace" && attempt === 1)) throw new Error(`cannot reach ${data.to}`);
    written.push(data.to);
    finishIfDone();
  },
  { concurrency: 4, onError: (error) => failures.push(error) && finishIfDone() },
);

// Each instance of a service would call this, and each run starts on one of them. The ids keep later runs from adding duplicates.
const schedule = await cluster.schedule("mailing", { cron: "* * * * * *" }, async () => {
  for (const to of ["Ada", "Grace", "Nobody"]) await letters.add({ to }, { id: to });
});

await finished.promise;
await schedule.close();
await worker.close();
assert.deepEqual(written, ["Ada", "Grace"]);
assert.deepEqual(await letters.counts(), { waiting: 0, delayed: 0, active: 0, dead: 1 });
console.log(`written: ${written.join(", ")}`);
for await (const { id, error } of letters.deadLetters()) console.log(`dead letter ${id}: ${error}`);
await cluster.close();
