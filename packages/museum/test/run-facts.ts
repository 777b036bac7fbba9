/** Compares the film of a seed with facts that are taken from another run of it, without the code that makes films. */
import { showAddress } from "@synod/protocol";
import { marksOf, tell, verdictAt, type Film } from "@synod/stage/internal";
import { crc32c } from "@synod/wire";
import type { RunOptions, Violation } from "@synod/world";
import { expect } from "vitest";

interface Said {
  readonly from: string;
  readonly to: string;
  readonly kind: string;
  readonly ballot: unknown;
  readonly slot: unknown;
  readonly checksum: number | undefined;
}

export class RunFacts {
  /** The messages of both phases. */
  readonly said: Said[] = [];
  readonly running = new Set<string>();

  readonly options: Pick<RunOptions, "sent" | "lived"> = {
    sent: (_at, from, to, message) => {
      const { kind, ballot, slot, value }: { readonly kind: string } & Partial<Record<string, unknown>> = message;
      if (!/^(Prepare|Promised|Accept|Accepted)$/.test(kind)) return;
      const checksum = value instanceof Uint8Array ? crc32c(value) : undefined;
      this.said.push({ from: showAddress(from), to: showAddress(to), kind, ballot, slot, checksum });
    },
    lived: (_at, who, what) => void (what === "starts" ? this.running.add(who) : this.running.delete(who)),
  };

  /** The last vote of an acceptor in some slots, with the checksum of its value. */
  lastVote(who: string, slots: readonly number[]): Said | undefined {
    const vote = this.said.findLast(
      ({ from, kind, slot }) => from === who && kind === "Accepted" && slots.includes(Number(slot)),
    );
    const proposal = this.said.find(
      ({ to, kind, slot, ballot }) => to === who && kind === "Accept" && slot === vote?.slot && ballot === vote?.ballot,
    );
    return vote && { ...vote, checksum: vote.checksum ?? proposal?.checksum };
  }
}

/** A missing field, a value without its letter, or bytes that are no text. */
const garbled = / {2}| [.,:]|undefined|NaN|\[object|[{}<]|node 0|\b[0-9a-f]{8}\/\d/;

export function expectTrue(film: Film, violation: Violation, facts: RunFacts): void {
  const told = [...tell(film.messages, film.play.protocol, film).values()].flat();
  for (const { deed, reason, messages } of told) {
    expect(deed).not.toMatch(garbled);
    // A reason holds for correct roles only.
    expect(reason).toBe("");
    const [, slot] = /\baccepts? \w+ in slot (\d+)/.exec(deed) ?? [];
    if (slot !== undefined) for (const index of messages) expect(film.messages[index]?.["slot"]).toBe(Number(slot));
  }
  for (const { at, from } of film.messages.filter((message) => !message.from.startsWith("client"))) {
    const hasEnded = film.notes.some((note) => note.at === at && /\bends?$/.test(note.text));
    if (!hasEnded) expect(film.moments[at]?.get(from)?.state, `${from} sends`).toBe("up");
  }
  const end = film.moments.length - 1;
  const { text } = verdictAt(film, end);
  expect(text, "the rule is said in words").toMatch(/^Rule broken after [\d.]+ s: \S+ \S+ \S+/);
  const [, accepted, proposed] = /accepts (.*) for slot .*, proposed was (.*)\.$/.exec(text) ?? [];
  if (accepted !== undefined) expect(accepted).not.toBe(proposed);
  expectTrueCards(film, violation, facts);
}

function expectTrueCards(film: Film, { checker, message, during }: Violation, facts: RunFacts): void {
  const isAboutSlots = during === undefined && checker !== "progress";
  const slots = isAboutSlots ? [...message.matchAll(/\bslots? (\d+)/g)].map(([, slot]) => Number(slot)) : [];
  const end = film.moments.length - 1;
  const values = new Set<readonly [letter: string, checksum: number | undefined]>();
  for (const [who, seen] of film.moments[end] ?? []) {
    expect(seen.state === "up", `${who} runs`).toBe(
      facts.running.has(who) || facts.running.has(who.replace(/^\S+/, "node")),
    );
    const ballot = seen.status["ballot"] ?? seen.status["promised"];
    if (ballot !== undefined) expect(facts.said.some((each) => each.from === who && each.ballot === ballot)).toBe(true);
    const { text } = marksOf(film, who, seen, end).find(({ tone }) => tone === "value") ?? {};
    const vote = facts.lastVote(who, slots);
    if (film.play.protocol === "multi") expect(text !== undefined, `${who} shows a vote`).toBe(vote !== undefined);
    if (text === undefined) continue;
    const [, letter = "", slot] = /^accepted (.+) in slot (\d+)$/.exec(text) ?? [];
    expect(Number(slot), text).toBe(vote?.slot ?? 0);
    values.add([letter, vote?.checksum]);
  }
  for (const one of values) for (const other of values) expect(one[0] === other[0]).toBe(one[1] === other[1]);
}
