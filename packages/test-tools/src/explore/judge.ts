/**
 * Determines which rule a state of the cluster breaks. Votes are never taken back, so the set of all votes is enough to
 * decide that.
 */
import { chosenBy, isAmong, rulingOn, type Choice, type Learned, type SmallCluster } from "@synod/museum/internal";
import type { Messages } from "./messages.ts";

type Rules<Message extends { readonly kind: string }> = Pick<
  SmallCluster<Message, never, never>,
  "votesIn" | "quorums" | "membersOf" | "showSlot"
>;

interface Ruling {
  readonly chosen: readonly Choice[];
  /** The rule that is broken; undefined when all hold. */
  readonly broken: string | undefined;
}

/** A judge, whatever the messages are. */
export type AnyJudge = Pick<Judge<never>, "brokenBy" | "isChosen">;

export class Judge<Message extends { readonly kind: string }> {
  readonly #rules: Rules<Message>;
  readonly #messages: Messages<Message>;
  /** The results, by the number of the set of votes. */
  readonly #rulings = new Map<number, Ruling>();

  constructor(rules: Rules<Message>, messages: Messages<Message>) {
    this.#rules = rules;
    this.#messages = messages;
  }

  brokenBy(votes: number): string | undefined {
    return this.#rulingOn(votes).broken;
  }

  isChosen(votes: number, learned: Learned): boolean {
    return isAmong(this.#rulingOn(votes).chosen, learned);
  }

  #rulingOn(votes: number): Ruling {
    let ruling = this.#rulings.get(votes);
    if (ruling === undefined) {
      const { votesIn, quorums, membersOf, showSlot } = this.#rules;
      const posted = this.#messages.in(votes).map((message) => this.#messages.at(message));
      const cast = posted.flatMap((each) => votesIn(each));
      const chosen = chosenBy(cast, quorums, membersOf);
      ruling = { chosen, broken: rulingOn(chosen, showSlot) };
      this.#rulings.set(votes, ruling);
    }
    return ruling;
  }
}
