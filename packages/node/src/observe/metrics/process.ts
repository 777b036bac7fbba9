/** Metrics of the process, and of its threads. */
import { executorOf, statusOf } from "../statuses.ts";
import { only, type Metric } from "./metric.ts";
import { performance } from "node:perf_hooks";

function byThread(field: "busySeconds" | "heapBytes" | "heapLimitBytes" | "bufferBytes"): Metric["read"] {
  return ({ threads }) =>
    threads.map((report) => ({ value: report[field], labels: { thread: report.network ? "consensus" : "state" } }));
}

function withExecutor(field: "heapBytes" | "heapLimitBytes"): Metric["read"] {
  return (seen) => {
    const executor = executorOf(seen);
    const own = executor?.heapBytes === undefined ? [] : only(executor[field]);
    return [...byThread(field)(seen), ...own.map(({ value }) => ({ value, labels: { thread: "executor" } }))];
  };
}

export const processMetrics: readonly Metric[] = [
  {
    name: "synod_info",
    type: "gauge",
    help: "Always 1; the labels name the cluster, the node and the protocol.",
    read: ({ about }) => [{ value: 1, labels: about }],
  },
  {
    name: "synod_roles_down",
    type: "gauge",
    help: "Roles of the node that do not work: their thread is not running, or their storage failed.",
    read: ({ actors }) =>
      only(actors?.reduce((sum, { plan, running, failed }) => sum + (running ? failed.size : plan.roles.length), 0)),
  },
  {
    name: "synod_machine_failed",
    type: "gauge",
    help: "1 if the state machine has halted or cannot save its state; otherwise 0.",
    read: (seen) => {
      const learner = statusOf(seen, "learner");
      return only(learner["delivered"] === undefined ? undefined : learner["machineFailure"] === undefined ? 0 : 1);
    },
  },
  {
    name: "synod_report_age_seconds",
    type: "gauge",
    help: "How long a thread with roles has not answered; 0 unless it is blocked.",
    read: ({ ageSeconds }) => only(ageSeconds),
  },
  {
    name: "synod_thread_busy_seconds_total",
    type: "counter",
    help: "The time for which a thread (consensus or state) was busy. Its rate is the used part of a processor core.",
    read: byThread("busySeconds"),
  },
  {
    name: "synod_thread_heap_bytes",
    type: "gauge",
    help: "Used heap of a thread (consensus, state or executor), with its garbage.",
    read: withExecutor("heapBytes"),
  },
  {
    name: "synod_thread_heap_limit_bytes",
    type: "gauge",
    help: "The limit of that heap.",
    read: withExecutor("heapLimitBytes"),
  },
  {
    name: "synod_thread_buffer_bytes",
    type: "gauge",
    help: "Buffers of a thread outside its heap.",
    read: byThread("bufferBytes"),
  },
  {
    name: "process_cpu_seconds_total",
    type: "counter",
    help: "Processor time that the process has used.",
    read: () => {
      const { user, system } = process.cpuUsage();
      return only((user + system) / 1_000_000);
    },
  },
  {
    name: "process_resident_memory_bytes",
    type: "gauge",
    help: "Resident memory of the process.",
    read: () => only(process.memoryUsage.rss()),
  },
  {
    name: "process_start_time_seconds",
    type: "gauge",
    help: "The start of the process, in seconds since 1970.",
    read: () => only(performance.timeOrigin / 1000),
  },
];
