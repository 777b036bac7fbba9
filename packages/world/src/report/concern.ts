/**
 * Finds the messages that explain a violation. Checkers mention slots, ballots and transactions in the same way as
 * messages do. So a violation says which messages to show, and these are often much older than the violation.
 */
import { isChatter, type Shown, type TracedMessage } from "@synod/stage/internal";
import type { Violation } from "../base/violation.ts";

export interface Concern {
  /** For example, `about slot 13 and ballot 9`. */
  readonly words: string;
  /** The slots that the violation names. */
  readonly slots: readonly number[];
  readonly includes: (message: TracedMessage) => boolean;
}

/** Undefined when the violation mentions nothing that messages contain. */
export function concernOf({ message, during }: Violation): Concern | undefined {
  if (during !== undefined) {
    const { from, until } = during;
    const includes = (each: TracedMessage): boolean => !isChatter(each) && each.at >= from && each.at <= until;
    return { words: "while that operation lasted", slots: [], includes };
  }
  const [transaction] = numbersAfter("transaction", message);
  if (transaction !== undefined) {
    return {
      words: `about transaction ${transaction}`,
      slots: [],
      includes: (each) => each["transaction"] === transaction,
    };
  }
  const slots = numbersAfter("slot", message);
  const ballots = numbersAfter("ballot", message);
  if (slots.length === 0 && ballots.length === 0) return undefined;
  const named = [
    ...(slots.length === 0 ? [] : [`${slots.length === 1 ? "slot" : "slots"} ${slots.join(" and ")}`]),
    ...(ballots.length === 0 ? [] : [`${ballots.length === 1 ? "ballot" : "ballots"} ${ballots.join(" and ")}`]),
  ];
  const includes = (each: TracedMessage): boolean => {
    if (isChatter(each)) return false;
    const own = each["slot"];
    if (own !== undefined && slots.length > 0) return slots.some((slot) => own === slot);
    return ballots.some((ballot) => each["ballot"] === ballot) || slots.some((slot) => reports(each, slot));
  };
  return { words: `about ${named.join(" and ")}`, slots, includes };
}

/** The numbers after a word or its plural, each once. */
function numbersAfter(word: string, message: string): readonly number[] {
  const found = message.matchAll(new RegExp(`\\b${word}s? (\\d+)\\b`, "g"));
  return [...new Set([...found].map(([, number]) => Number(number)))];
}

/** Whether one of the message's rows belongs to this slot. */
function reports(message: TracedMessage, slot: number): boolean {
  return Object.values(message).some((field) => isRows(field) && field.some((row) => slotOf(row) === slot));
}

export function isRows(field: Shown | undefined): field is readonly Shown[] {
  return Array.isArray(field);
}

export function slotOf(row: Shown): Shown | undefined {
  return typeof row === "object" && "slot" in row ? row["slot"] : undefined;
}
