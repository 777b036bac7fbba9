import { AsyncLocalStorage } from "node:async_hooks";
import { expect, test } from "vitest";
import { testCluster } from "@synod/client/testing";

test("handlers, their listeners and onError see no caller's context", async () => {
  await using cluster = testCluster();
  const tenant = new AsyncLocalStorage<string>();
  const seen: Record<string, unknown[]> = {};
  const see = (name: string) => void (seen[name] ??= []).push(tenant.getStore());
  const stuck = (name: string) => (task: { signal: AbortSignal }) => {
    see(name);
    tenant.enterWith(name);
    task.signal.addEventListener("abort", () => see(`${name} listener`));
    return new Promise(() => undefined);
  };
  const queue = cluster.queue("mails");
  const worker = queue.work(stuck("job"), { concurrency: 2, onError: () => see("onError") });
  const schedule = await cluster.schedule("report", { everyMs: 1000 }, stuck("run"));
  await tenant.run("ada", async () => {
    await Promise.all([queue.add(1), queue.add(2)]);
    await cluster.advance(1000);
    await Promise.all([worker.close({ deadlineMs: 0 }), schedule.close({ deadlineMs: 0 }), cluster.advance(200)]);
  });
  const twice = [undefined, undefined];
  expect(seen).toEqual({
    job: twice,
    "job listener": twice,
    onError: twice,
    run: [undefined],
    "run listener": [undefined],
  });
});
