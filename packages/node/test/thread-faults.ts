/** Causes faults in the threads of a node, which load this module first. A test asks for them over a channel. */
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { BroadcastChannel, workerData } from "node:worker_threads";

const { writeSync } = fs;
const thread = workerData?.path === undefined ? "consensus" : "state";

function noRoom(): never {
  throw Object.assign(new Error("ENOSPC: no space left on device"), { code: "ENOSPC" });
}

const faults = {
  /** Ends the thread, as a crash would. */
  end: () => process.exit(1),
  setDiskFull(isFull: boolean) {
    fs.writeSync = isFull ? noRoom : writeSync;
    syncBuiltinESMExports();
  },
  /** Blocks the thread until the number is no longer 0. */
  block: (released: Int32Array) => Atomics.wait(released, 0, 0),
};

const channel = new BroadcastChannel(`faults of node ${workerData?.node} ${thread}`);
channel.onmessage = ({ data: [fault, argument] }) => {
  channel.postMessage("begun");
  faults[fault](argument);
};
channel.unref();
