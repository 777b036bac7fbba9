/**
 * Schemas for settings written as text. Each describes in a sentence what it expects.
 */
import { readPlace, type Place } from "@synod/transports/internal/network";
import * as Effect from "effect/Effect";
import * as Schema from "effect/Schema";
import * as SchemaIssue from "effect/SchemaIssue";
import * as SchemaTransformation from "effect/SchemaTransformation";

export type Written<Value> = Schema.Codec<Value, string>;

/** @param read returns undefined for invalid text */
export function written<Value>(expected: string, read: (text: string) => Value | undefined): Written<Value> {
  const refusal = new SchemaIssue.InvalidValue({ message: expected });
  return Schema.String.annotate({ message: expected }).pipe(
    Schema.decodeTo(
      Schema.declare((_value): _value is Value => true),
      SchemaTransformation.transformEffect<Value, string>({
        decode: (text) => {
          const value = read(text.trim());
          return value === undefined ? Effect.fail(refusal) : Effect.succeed(value);
        },
        encode: () => Effect.fail(refusal),
      }),
    ),
    Schema.annotateKey({ messageMissingKey: expected }),
  );
}

export const text = (expected: string): Written<string> =>
  written(expected, (said) => (said === "" ? undefined : said));

export function wholeNumber(minimum: number, maximum: number, of = "a whole number"): Written<number> {
  const most = maximum === Number.MAX_SAFE_INTEGER ? `of at least ${minimum}` : `from ${minimum} to ${maximum}`;
  return written(`expected ${of} ${most}`, (said) => {
    const number = /^\d{1,16}$/.test(said) ? Number(said) : NaN;
    return number >= minimum && number <= maximum ? number : undefined;
  });
}

export function oneOf<const Word extends string>(words: readonly Word[]): Written<Word> {
  return written(`expected ${words.join(" or ")}`, (said) => words.find((word) => word === said.toLowerCase()));
}

/** @param leastPort 0 if any free port may be chosen */
export function place(example: string, leastPort = 1): Written<Place> {
  return written(`expected HOST:PORT, such as ${example}`, (said) => {
    const found = readPlace(said);
    return found !== undefined && found.port >= leastPort ? found : undefined;
  });
}

/** A schema for TLS files, or the word "plain". Without TLS, "plain" must be written explicitly. */
export function plainOr<Fields extends Schema.Struct.Fields>(files: Schema.Struct<Fields>, names: string) {
  const message = `expected ${names}, or plain for a network that anybody may read and write`;
  return Schema.Union([written(message, (said) => (/^plain$/i.test(said) ? ("plain" as const) : undefined)), files])
    .annotate({ message })
    .pipe(Schema.annotateKey({ messageMissingKey: message }));
}
