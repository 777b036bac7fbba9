/** The thread that writes rows, seen from the thread of its replica. It starts with the first task. */
import { RowsDamaged } from "@synod/rows/internal";
import type { RowsFailure, WriterLink, WriterTask } from "@synod/rows/internal/sqlite";
import { errorMessage, StorageError } from "@synod/storage/internal";
import { prepareScript, startWorker } from "@synod/transports/internal/threads";
import { setImmediate } from "node:timers";
import { MessageChannel, receiveMessageOnPort, type MessagePort, type Worker } from "node:worker_threads";
import { failureFrom, type WriterMessage, type WriterSettings } from "./writer-channel.ts";

const script = { name: "writer-thread", beside: import.meta.url };
/** A thread that waits outside its event loop cannot hear that the other one has ended. So it gives up after this many seconds. */
const patienceSeconds = 60;

interface Pending {
  readonly path: string;
  /** Undefined for a task of `run`. */
  readonly done: ((failure?: RowsFailure) => void) | undefined;
}

export class WriterHandle implements WriterLink {
  onDamage: ((damage: RowsDamaged) => void) | undefined;
  readonly #name: string;
  readonly #expect: () => () => void;
  readonly #answers = new Int32Array(new SharedArrayBuffer(4));
  #thread: { readonly worker: Worker; readonly port: MessagePort } | undefined;
  readonly #pending: Pending[] = [];
  /** The callbacks of tasks that have ended. */
  readonly #due: (() => void)[] = [];
  #runFailure: RowsFailure | undefined;
  /** Why the thread has ended. */
  #end: { readonly cause: unknown } | undefined;
  /** The file that the last import has replaced. */
  #replaced: string | undefined;

  /** @param expect keeps this thread in its event loop until the returned function is called */
  constructor(name: string, expect: () => () => void) {
    this.#name = name;
    this.#expect = expect;
    prepareScript(script);
  }

  send(task: WriterTask, done: (failure?: RowsFailure) => void): void {
    const arrived = this.#expect();
    if (task.kind === "remove") this.#replaced = task.path;
    this.#post(task, (failure) => {
      arrived();
      done(failure);
    });
  }

  finish(): void {
    this.#waitForAllBut(0);
    this.#callBack();
  }

  run(task: WriterTask, ahead: number): RowsFailure | undefined {
    this.#post(task, undefined);
    this.#waitForAllBut(ahead);
    if (this.#due.length > 0) setImmediate(this.#callBack);
    const failure = this.#runFailure;
    this.#runFailure = undefined;
    return failure;
  }

  close(): void {
    this.onDamage = undefined;
    this.#ended(new Error("it was closed"));
  }

  #post(task: WriterTask, done: Pending["done"]): void {
    this.#pending.push({ path: task.path, done });
    if (this.#end !== undefined) return this.#ended(this.#end.cause);
    try {
      // A message copies the whole buffer of a view.
      const sent = task.kind === "import" ? { ...task, block: new Uint8Array(task.block) } : task;
      (this.#thread ??= this.#spawn()).port.postMessage(sent);
    } catch (cause) {
      this.#ended(cause);
    }
  }

  #spawn(): { readonly worker: Worker; readonly port: MessagePort } {
    const { port1: port, port2 } = new MessageChannel();
    const workerData: WriterSettings = { port: port2, answers: this.#answers };
    const worker = startWorker(script, { name: this.#name, workerData, transferList: [port2] });
    worker.on("error", (cause) => this.#ended(cause));
    worker.on("exit", (code) => this.#ended(new Error(`it ended with the code ${code}`)));
    port.on("message", (message: WriterMessage) => {
      this.#take(message);
      this.#callBack();
    });
    return { worker, port };
  }

  #waitForAllBut(pending: number): void {
    // Seconds are counted, so that a process that was paused does not give up.
    for (let seconds = 0; this.#thread !== undefined && this.#pending.length > pending;) {
      const answers = Atomics.load(this.#answers, 0);
      const received = receiveMessageOnPort(this.#thread.port);
      if (received !== undefined) this.#take(received.message);
      else if (Atomics.wait(this.#answers, 0, answers, 1000) !== "timed-out") seconds = 0;
      else if (++seconds >= patienceSeconds) this.#ended(new Error(`it has not answered for ${seconds} s`));
    }
  }

  #take(message: WriterMessage): void {
    if ("failure" in message) return this.#answer(message.failure && failureFrom(message.failure));
    this.#due.push(() => {
      if (message.path !== this.#replaced) this.onDamage?.(new RowsDamaged(message.damage));
    });
  }

  #answer(failure: RowsFailure | undefined): void {
    const done = this.#pending.shift()?.done;
    if (done === undefined) this.#runFailure ??= failure;
    else this.#due.push(() => done(failure));
  }

  readonly #callBack = (): void => {
    for (let next = this.#due.shift(); next !== undefined; next = this.#due.shift()) next();
  };

  #ended(cause: unknown): void {
    this.#end ??= { cause };
    void this.#thread?.worker.terminate();
    this.#thread?.port.close();
    this.#thread = undefined;
    const detail = `the thread that writes it has failed: ${errorMessage(this.#end.cause)}`;
    for (const { path } of [...this.#pending]) this.#answer(new StorageError("io", path, detail, this.#end));
    if (this.#due.length > 0) setImmediate(this.#callBack);
  }
}
