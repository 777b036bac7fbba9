// A service runs as three instances, but only their elected leader runs the jobs. When it stops, another instance continues.
// Run it with `npx node examples/09-elected-leader.ts`.
import assert from "node:assert/strict";
import { Cluster } from "synod";

const cluster = await Cluster.start({ nodes: 3 });
const jobs = ["invoices", "reminders", "reports", "backups"];
const ran: string[] = [];

/** Each instance stops after two jobs, as if it was replaced by a new version. */
async function runInstance(name: string) {
  const store = cluster.client();
  const leadership = await store.election("jobs/leader").campaign({ holder: name });
  try {
    for (let count = 0; count < 2 && leadership.isHeld; count++) {
      const done = Number(await store.get("jobs/done")) || 0;
      const job = jobs[done];
      if (job === undefined) break;
      console.log(`${name} runs the ${job}`);
      ran.push(job);
      // The store refuses this write if another instance leads by now.
      await store.put("jobs/done", String(done + 1), { lock: leadership });
    }
  } finally {
    // Otherwise the client would stay the leader after an error.
    await leadership.release();
  }
}

await Promise.all(["Ada", "Grace", "Barbara"].map(runInstance));
assert.deepEqual(ran, jobs);
await cluster.close();
