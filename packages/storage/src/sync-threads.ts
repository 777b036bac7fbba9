/**
 * Syncs logs in the background. Node does that in libuv's thread pool, which has one queue for the whole process. In a service, a
 * sync could wait there for seconds behind password hashes or compressions. So each running sync gets a thread of its own.
 */
import fs from "node:fs";
import { getEnvironmentData, setEnvironmentData, Worker } from "node:worker_threads";
import { errorCode } from "./error.ts";

type Done = (failure: Error | null) => void;

const trustsPool = "synod: trusts the thread pool";

/** For a program that gives the thread pool no other long work. It saves a thread of about 10 MB for each node that starts later. */
export function trustThreadPool(): void {
  setEnvironmentData(trustsPool, true);
}

/** A log runs one sync at a time, so there are never more threads than logs. */
const idle = new Set<SyncThread>();

/** Like `fs.fdatasync`. If the process cannot start a thread, the thread pool is the only way that remains. */
export function syncInThread(descriptor: number, done: Done): void {
  const thread = getEnvironmentData(trustsPool) === true ? undefined : (idle.values().next().value ?? newThread());
  if (thread === undefined) fs.fdatasync(descriptor, done);
  else thread.sync(descriptor, done);
}

function newThread(): SyncThread | undefined {
  try {
    return new SyncThread();
  } catch (cause) {
    if (errorCode(cause) === undefined) throw cause;
    return undefined;
  }
}

/** This is a text, because Node would read a module through the thread pool. A message drops the code of an error. */
const program = `
  const { fdatasyncSync } = require("node:fs");
  const { parentPort } = require("node:worker_threads");
  parentPort.on("message", (descriptor) => {
    try {
      parentPort.postMessage(fdatasyncSync(descriptor));
    } catch ({ message, code, syscall }) {
      parentPort.postMessage({ message, code, syscall });
    }
  });
`;

class SyncThread {
  // Without flags and variables, the thread loads no module of `--import` or NODE_OPTIONS.
  readonly #worker = new Worker(program, { eval: true, name: "sync", execArgv: [], env: {} });
  #running: { readonly descriptor: number; readonly done: Done } | undefined;

  constructor() {
    this.#worker.on("message", (failure: { readonly message: string } | undefined) => {
      const done = this.#running?.done;
      this.#running = undefined;
      this.#worker.unref();
      idle.add(this);
      done?.(failure === undefined ? null : Object.assign(new Error(failure.message), failure));
    });
    // The program catches its errors, so the thread has failed to start, and no sync has run.
    this.#worker.on("error", () => {
      idle.delete(this);
      if (this.#running !== undefined) fs.fdatasync(this.#running.descriptor, this.#running.done);
    });
  }

  sync(descriptor: number, done: Done): void {
    idle.delete(this);
    this.#running = { descriptor, done };
    this.#worker.ref();
    this.#worker.postMessage(descriptor);
  }
}
