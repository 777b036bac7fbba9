/** Finds roles that send contradicting statements to different nodes. Only lying roles do that. */
import type { Shown } from "../trace/show.ts";
import type { TracedMessage } from "../trace/trace.ts";

/** A role that sent contradicting statements to different nodes. */
export interface TwoFaced {
  readonly at: number;
  readonly who: string;
  readonly text: string;
  /** Without the nodes. */
  readonly short: string;
}

/** Fields that identify a value. */
const valueFields = ["value", "digest", "committed"] as const;

/** Finds messages of one role with the same kind, ballot and slot, but different values. */
export function twoFacedIn(messages: readonly TracedMessage[]): readonly TwoFaced[] {
  const valuesByStatement = new Map<string, Map<string, Set<string>>>();
  const found = new Map<string, TwoFaced>();
  for (const message of messages) {
    const { at, from, to, kind, ballot = 0, slot = 0, transaction = 0 } = message;
    const field = valueFields.find((name) => message[name] !== undefined);
    // Clients may send different requests.
    if (field === undefined || from.startsWith("client") || to.startsWith("client") || !(Number(ballot) > 0)) continue;
    const key = [from, kind, ballot, slot, transaction].join(" ");
    const values = valuesByStatement.get(key) ?? new Map<string, Set<string>>();
    valuesByStatement.set(key, values);
    const value = showValue(message[field]);
    const nodes = values.get(value) ?? new Set();
    values.set(value, nodes.add(to.split(" ")[1] ?? ""));
    if (values.size < 2) continue;
    const isReadable = field !== "digest";
    const parts = [...values].map(([each, told], index) => {
      const statement = isReadable ? each : (["one thing", "another"][index] ?? "another");
      return `${statement} to ${[...told].sort().join(", ")}`;
    });
    const earlier = found.get(key);
    const short = `told ${isReadable ? [...values.keys()].join(" and ") : "two things"}`;
    found.set(key, { at: earlier?.at ?? at, who: from, text: `told ${parts.join("; ")}`, short });
  }
  return [...found.values()].sort((one, other) => one.at - other.at);
}

function showValue(field: Shown | undefined): string {
  return typeof field === "object" ? JSON.stringify(field) : String(field);
}
