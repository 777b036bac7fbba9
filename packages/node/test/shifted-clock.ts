/** Shifts the time of day in the threads of a node, which load this module first. A test sets the shift of each node in shared memory. */
import { getEnvironmentData, setEnvironmentData, workerData } from "node:worker_threads";

// The executor is not told its node, and inherits this.
const node = workerData?.node ?? getEnvironmentData("node");
setEnvironmentData("node", node);
const shiftsMs = getEnvironmentData("shifts of clocks") as Int32Array;
const { now } = Date;
Date.now = () => now() + Atomics.load(shiftsMs, node);
