/**
 * Questions to a single node, separate from the protocol, such as its status.
 */
import { promiseForCaller, whenLate, Cancelled } from "@synod/calls/internal";
import { NotAnswered } from "./errors.ts";

interface Open {
  readonly node: number;
  readonly resolve: (answer: unknown) => void;
  readonly reject: (why: NotAnswered | Cancelled) => void;
  readonly stopWaiting: () => void;
}

export class Questions {
  readonly #say: (node: number, text: string) => boolean;
  readonly #lastFailureOf: ((node: number) => Error | undefined) | undefined;
  readonly #open = new Map<number, Open>();
  readonly #arrivals = new Map<number, number>();
  #last = 0;

  /**
   * @param say sends a text to a node; returns false when the node is not connected
   * @param lastFailureOf why the last attempt to connect to a node has failed
   */
  constructor(say: (node: number, text: string) => boolean, lastFailureOf?: (node: number) => Error | undefined) {
    this.#say = say;
    this.#lastFailureOf = lastFailureOf;
  }

  /** Sends a node a question with its arguments. Rejects with NotAnswered, and with Cancelled when the signal fires. */
  async ask(node: number, ask: string, about: object = {}, timeoutMs = 5000, signal?: AbortSignal): Promise<unknown> {
    if (signal?.aborted === true) throw new Cancelled({ reason: signal.reason, mayTakeEffect: false });
    this.#last += 1;
    const id = this.#last;
    const cancel = (): void => this.#end(id)?.reject(new Cancelled({ reason: signal?.reason }));
    signal?.addEventListener("abort", cancel, { once: true });
    try {
      return await promiseForCaller((resolve, reject) => {
        const why = `node ${node} has not answered within ${timeoutMs} ms`;
        const stopWaiting = whenLate(timeoutMs, () => this.#fail(id, why));
        this.#open.set(id, { node, resolve, reject, stopWaiting });
        if (this.#say(node, JSON.stringify({ id, ask, ...about }))) return;
        const failure = this.#lastFailureOf?.(node);
        this.#fail(id, `node ${node} is not connected${failure === undefined ? "" : `: ${failure.message}`}`, failure);
      });
    } finally {
      signal?.removeEventListener("abort", cancel);
    }
  }

  hear(node: number, { id, answer, refused }: Readonly<Record<string, unknown>>): void {
    if (typeof id !== "number") return;
    const open = this.#open.get(id);
    if (open === undefined || open.node !== node) return;
    if (typeof refused === "string") return this.#fail(id, refused);
    this.#end(id)?.resolve(answer);
  }

  /** How often a node has been connected. While this number stays the same, the node remembers its earlier answers. */
  arrivalsOf(node: number): number {
    return this.#arrivals.get(node) ?? 0;
  }

  /** A node is connected. */
  arrived(node: number): void {
    this.#arrivals.set(node, this.arrivalsOf(node) + 1);
  }

  /** A node was disconnected. */
  left(node: number): void {
    for (const [id, open] of this.#open)
      if (open.node === node) this.#fail(id, `the connection to node ${node} was lost: try again`);
  }

  close(): void {
    for (const id of this.#open.keys()) this.#fail(id, "the client has closed");
  }

  #fail(id: number, message: string, cause?: Error): void {
    this.#end(id)?.reject(new NotAnswered({ message, cause }));
  }

  #end(id: number): Open | undefined {
    const open = this.#open.get(id);
    open?.stopWaiting();
    this.#open.delete(id);
    return open;
  }
}
