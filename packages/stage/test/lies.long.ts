/** Makes each role lie, and compares what the playground says with the messages and the disks of the play. */
import { expect, test } from "vitest";
import { film, marksOf, quorumsAt, scenarios, tell, verdictAt, votesOf, type Film } from "../src/internal.ts";

/** A missing value, or the raw text of a checker. */
const garbled = /^ | {2}| [.,:]|undefined|NaN|\[object|->|slots? 0\b/;

/** All scenarios with a single value, and the two shortest of each other protocol. */
const plays = [...Map.groupBy(scenarios, ({ protocol }) => protocol)].flatMap(([protocol, all]) => {
  const lengthOf = new Map(all.map((scenario) => [scenario, scenario.run().messages.length]));
  const inOrder = all.toSorted((one, other) => (lengthOf.get(one) ?? 0) - (lengthOf.get(other) ?? 0));
  return (protocol === "basic" ? inOrder : inOrder.slice(0, 2)).map(({ name }) => [protocol, name] as const);
});

test.each(plays)("what is said about each liar in %s/%s is true", (protocol, scenario) => {
  const plain = film({ protocol, scenario, moves: [], more: 0 });
  for (const who of plain.cast.filter((each) => !each.startsWith("client"))) {
    for (const at of protocol === "basic" ? [1, 5] : [1]) {
      const moves = [{ at: plain.prologue + at, act: "lie", who } as const];
      expectTrue(film({ protocol, scenario, moves, more: 10 }), `${who} lies from ${at} on`);
    }
  }
});

test("no scenario of a protocol that keeps the rules breaks one", () => {
  const sound = scenarios.filter(({ protocol }) => !/^(three-phase|primary-backup|lock)$/.test(protocol));
  const broken = sound.filter(({ protocol, name }) => film({ protocol, scenario: name, moves: [], more: 0 }).breach);
  expect(broken.map(({ protocol, name }) => `${protocol}/${name}`)).toEqual(["basic/lying-node"]);
});

function expectTrue(shown: Film, which: string): void {
  const { messages, moments, lies, play } = shown;
  const liars = new Set([...lies].map((index) => messages[index]?.from));
  const told = tell(messages, play.protocol, shown);
  for (const at of shown.steps) {
    const moment = moments[at] ?? new Map<string, never>();
    const conclusion = quorumsAt(shown, at)?.conclusion ?? "";
    const verdict = verdictAt(shown, at).text;
    const notes = shown.notes.filter((note) => note.at === at).map(({ text }) => text);
    const place = `${which}, at ${at}`;
    for (const text of [conclusion, verdict, ...notes]) expect(text, place).not.toMatch(garbled);
    for (const { deed, messages: indexes } of told.get(at) ?? []) {
      expect(deed, place).not.toMatch(/^ | {2}| [.,:]|undefined/);
      for (const index of indexes) expect(/a lie|another value/.test(deed), deed).toBe(lies.has(index));
    }
    // No disk is lost, and no proposer ignores what it is told.
    expect(conclusion, place).not.toMatch(/lost it with the disk/);
    const [, accused] = /^Proposer (\d+) was told of .* all the same/.exec(conclusion) ?? [];
    if (accused !== undefined) expect(liars, place).toContain(`proposer ${accused}`);
    if (/two values/i.test([conclusion, verdict, ...notes].join())) expect(mostChosen(shown, at), place).toBe(2);
    for (const [who, seen] of moment) {
      for (const { text, tone, value } of marksOf(shown, who, seen, at)) {
        if (tone === "alarm" && text.startsWith("told")) expect(liars, `${place}: ${text}`).toContain(who);
        if (who.startsWith("acceptor") && value !== undefined)
          expect(votesOf(play.protocol, seen).map((vote) => vote.value)).toContain(value);
      }
    }
  }
}

/** The largest number of values that quorums of disks have accepted in one slot. */
function mostChosen({ moments, play, quorums }: Film, at: number): number {
  const voters = new Map<string, Set<string>>();
  for (const [who, seen] of moments.slice(0, at + 1).flatMap((moment) => [...moment])) {
    for (const { slot, ballot, value } of who.startsWith("acceptor") ? votesOf(play.protocol, seen) : []) {
      const key = [slot, value, ballot].join("\n");
      voters.set(key, (voters.get(key) ?? new Set<string>()).add(who));
    }
  }
  const chosen = [...voters].filter(([, by]) => by.size >= (quorums?.phase2 ?? 0)).map(([key]) => key.split("\n"));
  const slots = [...Map.groupBy(chosen, ([slot]) => slot).values()];
  return Math.max(0, ...slots.map((each) => new Set(each.map(([, value]) => value)).size));
}
