import fc from "fast-check";
import { expect, test } from "vitest";
import { checkHistory } from "../src/check.ts";
import { operationsByKey, type ClientOperation } from "../src/operations.ts";
import { keyValueModel, type Stored } from "../src/key-value-model.ts";
import type { HistoryEvent } from "../src/history.ts";
import type { Model } from "../src/model.ts";

/**
 * Tries every order and every selection of the operations with an unknown end. This is the definition of
 * linearizability.
 */
function isLinearizable(operations: readonly ClientOperation[], state: Stored): boolean {
  const done = operations.filter(({ answered }) => answered !== undefined);
  if (done.length === 0) return true;
  return operations.some((operation) => {
    const rest = operations.filter((other) => other !== operation);
    if (rest.some(({ end }) => end < operation.begin)) return false;
    const after = keyValueModel.apply(state, operation.f, operation.asked);
    if (operation.answered !== undefined && operation.answered.answer !== after.answer) return false;
    return isLinearizable(rest, after.state);
  });
}

interface Client {
  readonly process: number;
  readonly f: string;
  readonly asked: unknown;
  /** The answer of the store, once the operation has reached it. */
  answer: { readonly given: unknown } | undefined;
}

const asks = [
  ["get", null],
  ["put", "x"],
  ["put", "yy"],
  ["append", "x"],
  ["append", "y"],
  ["delete", null],
  ["cas", [null, "x"]],
  ["cas", ["x", "y"]],
  ["cas", ["yy", "x"]],
] as const;
const answers = [null, "x", "y", "xy", "yy", "ok", 0, 1, 2, 3];
const ownAnswers = ["a", "b", "c", "ab", "ba", "bc", "abc", "acb", 1, 2, 3];
const clientsAtOnce = 3;

/** The same request, with texts that no other client writes. */
function withOwnText(process: number, f: string, asked: unknown): unknown {
  const own = String.fromCharCode(96 + process);
  const last = String.fromCharCode(95 + process);
  return f === "cas" && Array.isArray(asked)
    ? [asked[0] === null ? null : last, own]
    : typeof asked === "string"
      ? own
      : asked;
}

/**
 * A history of clients that use a correct store, so it is linearizable unless `lies` changes some answers. The choices
 * determine which client acts, what it requests, and how the operation ends.
 *
 * @param hasOwnTexts whether each client writes another text
 */
function historyFrom(
  choices: readonly number[],
  mostOperations: number,
  lies: boolean,
  hasOwnTexts = false,
): readonly HistoryEvent[] {
  const events: HistoryEvent[] = [];
  const under: Client[] = [];
  const lost: Client[] = [];
  let stored: Stored;
  let processes = 0;
  const pick = <Item>(items: readonly Item[], choice: number): Item | undefined => items[choice % items.length];
  const add = (type: HistoryEvent["type"], { process, f }: Client, value: unknown): void => {
    events.push({ process, type, f, key: "k", value, time: events.length });
  };
  const reach = (client: Client): void => {
    const { state, answer } = keyValueModel.apply(stored, client.f, client.asked);
    stored = state;
    client.answer = { given: answer };
  };
  for (const choice of choices) {
    const action = choice % 8;
    const which = Math.floor(choice / 8);
    const client = pick(under, which);
    if (action < 3 || client === undefined) {
      if (under.length === clientsAtOnce || processes === mostOperations) continue;
      const [f, usual] = pick(asks, which) ?? asks[0];
      processes += 1;
      const asked = hasOwnTexts ? withOwnText(processes, f, usual) : usual;
      const begun: Client = { process: processes, f, asked, answer: undefined };
      under.push(begun);
      add("invoke", begun, asked);
    } else if (action < 6) {
      if (client.answer === undefined) reach(client);
      else {
        under.splice(under.indexOf(client), 1);
        add(
          "ok",
          client,
          lies && which % 3 === 0 ? pick(hasOwnTexts ? ownAnswers : answers, which) : client.answer.given,
        );
      }
    } else if (action === 6) {
      under.splice(under.indexOf(client), 1);
      if (client.answer === undefined && which % 2 === 0) add("fail", client, client.asked);
      else {
        add("info", client, client.asked);
        if (client.answer === undefined) lost.push(client);
      }
    } else {
      const late = lost.shift();
      if (late !== undefined) reach(late);
    }
  }
  return events;
}

const choicesOf = (least: number, most: number): fc.Arbitrary<number[]> =>
  fc.array(fc.nat(8 * 45 - 1), { minLength: least, maxLength: most, size: "max" });
const { effectOf: _effectOf, mayLeadTo: _mayLeadTo, madeFor: _madeFor, ...withoutAid } = keyValueModel;
const unaided: Model<Stored> = withoutAid;

test("it agrees with brute force on small histories, good and bad", () => {
  const seen = { linearizable: 0, violation: 0 };
  fc.assert(
    fc.property(choicesOf(5, 40), fc.boolean(), fc.boolean(), (choices, lies, hasOwnTexts) => {
      const history = historyFrom(choices, 7, lies, hasOwnTexts);
      const expected = isLinearizable(operationsByKey(history).get("k") ?? [], undefined)
        ? "linearizable"
        : "violation";
      if (history.some(({ type }) => type === "ok")) seen[expected] += 1;
      expect(checkHistory(history, keyValueModel).outcome).toBe(expected);
      expect(checkHistory(history, unaided).outcome).toBe(expected);
    }),
    { numRuns: 4000, seed: 1993 },
  );
  expect(seen.linearizable).toBeGreaterThan(1000);
  expect(seen.violation).toBeGreaterThan(500);
});

test("answers of a real store are linearizable, however long the history is", () => {
  fc.assert(
    fc.property(choicesOf(200, 300), (choices) => {
      const verdict = checkHistory(historyFrom(choices, 1000, false), keyValueModel);
      expect(verdict.outcome).toBe("linearizable");
    }),
    { numRuns: 300, seed: 2017 },
  );
});

test("hints of a model that shorten the search do not change its result", () => {
  const seen = { linearizable: 0, violation: 0, undecided: 0 };
  fc.assert(
    fc.property(choicesOf(30, 90), fc.boolean(), (choices, hasOwnTexts) => {
      const history = historyFrom(choices, 14, true, hasOwnTexts);
      const { outcome } = checkHistory(history, keyValueModel);
      seen[outcome] += 1;
      expect(checkHistory(history, unaided).outcome).toBe(outcome);
    }),
    { numRuns: 2000, seed: 1990 },
  );
  expect(seen.undecided).toBe(0);
  expect(Math.min(seen.linearizable, seen.violation)).toBeGreaterThan(100);
});
