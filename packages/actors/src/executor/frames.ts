/** Finds out where a busy thread is. A profile interrupts it, while a message would wait for its event loop. */
import { setTimeout } from "node:timers/promises";
import type { Worker } from "node:worker_threads";

const profileMs = 50;
/** A thread that waits in native code takes no interrupt. */
const maxWaitMs = 1000;
const maxFrames = 10;

/** https://chromedevtools.github.io/devtools-protocol/tot/Profiler/#type-ProfileNode */
interface ProfileNode {
  readonly id: number;
  readonly hitCount?: number;
  readonly children?: readonly number[];
  readonly callFrame: { readonly functionName: string; readonly url: string; readonly lineNumber: number };
}

/** The stack in which the thread spends most time, as in `Error.stack`; empty if it cannot be seen. */
export function framesOf(worker: Worker): Promise<string> {
  // The profile fails if the thread ends meanwhile, and then nobody needs it.
  return Promise.race([profiledFrames(worker).catch(() => ""), setTimeout(maxWaitMs, "")]);
}

async function profiledFrames(worker: Worker): Promise<string> {
  const profile = await worker.startCpuProfile();
  await setTimeout(profileMs);
  const { nodes }: { nodes: readonly ProfileNode[] } = JSON.parse(await profile.stop());
  const parents = new Map(nodes.flatMap((node) => (node.children ?? []).map((child) => [child, node])));
  const frames: string[] = [];
  let [node] = nodes
    .filter(({ callFrame }) => callFrame.url !== "")
    .sort((one, other) => (other.hitCount ?? 0) - (one.hitCount ?? 0));
  for (; node !== undefined && frames.length < maxFrames; node = parents.get(node.id)) {
    const { functionName, url, lineNumber } = node.callFrame;
    if (url !== "") frames.push(`    at ${functionName || "<anonymous>"} (${url}:${lineNumber + 1})`);
  }
  return frames.join("\n");
}
