/**
 * Counts votes until all acceptors have voted. The proposer and the learners use it. Repeated votes count once.
 */
import { addressOf, nodeOf, type Address } from "@synod/protocol";
import { countAcceptors, hasAcceptor, noAcceptors, withAcceptor, type AcceptorSet } from "@synod/protocol/internal";

export class Votes {
  readonly #acceptors: readonly Address[];
  #voters: AcceptorSet = noAcceptors;

  /** @param acceptors the number of acceptors, which are on nodes 1, 2 and so on */
  constructor(acceptors: number) {
    this.#acceptors = Array.from({ length: acceptors }, (_, index) => addressOf("acceptor", index + 1));
  }

  add(from: Address): void {
    if (this.#acceptors.includes(from)) this.#voters = withAcceptor(this.#voters, nodeOf(from));
  }

  get areAll(): boolean {
    return countAcceptors(this.#voters) === this.#acceptors.length;
  }

  /** The acceptors that have not voted. */
  get missing(): readonly Address[] {
    return this.#acceptors.filter((acceptor) => !hasAcceptor(this.#voters, nodeOf(acceptor)));
  }
}
