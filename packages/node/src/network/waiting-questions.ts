/** Limits the questions of clients that wait for the main thread. A client can ask much faster than that thread answers. */
import type { Endpoint } from "@synod/transports";
import type { Permission } from "@synod/transports/network";

/** A question of a client to this node, separate from the protocol. */
export interface Question {
  readonly may: Permission;
  readonly text: string;
}

const maxPerConnection = 4096;
const maxPerNode = 4 * maxPerConnection;
const maxLength = 16 * 1024;

export class WaitingQuestions {
  readonly #byConnection = new Map<Endpoint, number>();
  #count = 0;

  /** Counts a question, or returns why the node refuses it. */
  add(client: Endpoint, { length }: string): string | undefined {
    const count = this.#byConnection.get(client) ?? 0;
    if (length > maxLength) return `takes questions of at most ${maxLength} characters, got ${length}`;
    if (count >= maxPerConnection || this.#count >= maxPerNode)
      return "has too many questions waiting, such as those for its status: ask fewer at a time";
    this.#byConnection.set(client, count + 1);
    this.#count += 1;
    return undefined;
  }

  remove(client: Endpoint): void {
    const count = this.#byConnection.get(client) ?? 0;
    if (count > 1) this.#byConnection.set(client, count - 1);
    else this.#byConnection.delete(client);
    this.#count -= 1;
  }
}
