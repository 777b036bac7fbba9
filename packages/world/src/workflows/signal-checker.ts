/** Judges the signals of one run: each accepted one is taken or still stored, and a wait takes the earliest that fits it. */
import { answers, type Plan, type Trail } from "./plan.ts";

/** A call that has sent a signal. If it has failed, the signal may be stored or not. */
export interface Sent {
  readonly name: string;
  answer: "accepted" | "refused" | "unknown";
}

export interface EndedSignals {
  readonly plan: Plan;
  /** All that the function has got. */
  readonly trail: Trail;
  /** By their numbers. Each call began after the one before had ended. */
  readonly sent: readonly Sent[];
  /** The names of the signals that the run still has. */
  readonly stored: readonly string[];
}

/** Returns the first mistake, as the rest of a sentence about the run. */
export function mistakeInSignals({ plan, trail, sent, stored }: EndedSignals): string | undefined {
  const left = new Map([...sent.entries()].filter(([, { answer }]) => answer !== "refused"));
  for (const [place, entry] of trail.entries()) {
    const [, name = "", digits] = /^(\w+):(\d+)#/.exec(entry) ?? [];
    if (digits === undefined) continue;
    const number = Number(digits);
    if (!left.delete(number)) return `takes the signal ${name}:${number} twice, or although it was refused`;
    const fitting: readonly string[] = plan[place]?.kind === "choice" ? answers : [name];
    for (const [earlier, other] of left) {
      if (earlier < number && other.answer === "accepted" && fitting.includes(other.name)) {
        return `takes the signal ${name}:${number} in place of the earlier ${other.name}:${earlier}`;
      }
    }
  }
  for (const name of new Set([...sent.map((each) => each.name), ...stored])) {
    const possible = [...left.values()].filter((each) => each.name === name);
    const accepted = possible.filter(({ answer }) => answer === "accepted").length;
    const kept = stored.filter((each) => each === name).length;
    if (kept < accepted) return `has accepted a signal ${name} that is neither taken nor stored`;
    if (kept > possible.length) return `still stores a signal ${name} that it has taken or refused`;
  }
  return undefined;
}
