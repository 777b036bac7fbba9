/**
 * The flags of `check`, `replay` and `museum`, and their valid values.
 */
import { exhibits, simulations } from "@synod/simulator";
import { faultGroups, mostSeconds } from "@synod/world/internal";
import { maxAcceptors } from "@synod/protocol/internal";
import * as Option from "effect/Option";
import * as Argument from "effect/cli/Argument";
import * as Flag from "effect/cli/Flag";
import { wholeNumber } from "@synod/cli/command-line";
import { usualProtocol, type Target } from "@synod/museum/internal";
import { workflows } from "./targets.ts";

/** Seeds from the first to the last, both included. */
export interface SeedRange {
  readonly first: number;
  readonly last: number;
}

export const usualSeeds: SeedRange = { first: 1, last: 1000 };

export const protocol = Flag.Literals(
  "protocol",
  [...simulations, workflows].map(({ name }) => name),
).pipe(Flag.withDescription(`The protocol, or ${workflows.name}. Default: ${usualProtocol}`), Flag.optional);

export const exhibit = Flag.String("exhibit").pipe(
  Flag.withMetavar("NAME"),
  Flag.filter(
    (name) => exhibits.some((each) => each.name === name),
    () => "the name of an exhibit, which synod museum --list names",
  ),
  Flag.withDescription("A known bug from the museum, instead of a protocol"),
  Flag.optional,
);

export const nodes = wholeNumber("nodes", 1, maxAcceptors).pipe(
  Flag.withDescription("How many nodes. Default: each seed chooses"),
  Flag.optional,
);

export const liars = wholeNumber("liars", 0, maxAcceptors).pipe(
  Flag.withDescription("How many nodes lie, in protocols that tolerate lying nodes. Default: each seed chooses"),
  Flag.optional,
);

export const length = wholeNumber("length", 1, mostSeconds).pipe(
  Flag.withMetavar("SECONDS"),
  Flag.withDescription(
    "For how many simulated seconds each run has clients and faults. Default: each seed chooses, 1 to 6 with multi",
  ),
  Flag.optional,
);

export const faults = Flag.String("faults").pipe(
  Flag.withMetavar("LIST"),
  // The simulator checks whether these faults exist.
  Flag.map((text) => text.split(",").map((name) => name.trim())),
  Flag.withDescription(
    `The faults that may happen, by name or group (${faultGroups.join(", ")}), separated by commas. Default: all usual ones`,
  ),
  Flag.optional,
);

export const seeds = Flag.String("seeds").pipe(
  Flag.withMetavar("A..B"),
  Flag.filterMap(
    (text) => Option.fromNullishOr(seedsNamed(text)),
    () => "a range of whole numbers with the lower one first, such as 1..1000",
  ),
  Flag.withDescription(
    `The seeds to run, from A to B, both included. Default: ${usualSeeds.first}..${usualSeeds.last}`,
  ),
  Flag.optional,
);

function seedsNamed(text: string): SeedRange | undefined {
  const [, from = "", through = from] = /^(\d{1,16})(?:\.\.(\d{1,16}))?$/.exec(text) ?? [];
  if (from === "") return undefined;
  const first = Number(from);
  const last = Number(through);
  return first <= last && Number.isSafeInteger(last) ? { first, last } : undefined;
}

export const seconds = wholeNumber("seconds", 1, Number.MAX_SAFE_INTEGER).pipe(
  Flag.withDescription("Run new seeds for this long instead. The first seed is the present time in milliseconds"),
  Flag.optional,
);

/** A seed, which is a number, or a link of the playground, which contains a slash. */
export const seedOrLink = Argument.String("SEED").pipe(
  Argument.filterMap(
    (text): Option.Option<number | string> => {
      if (text.includes("/")) return Option.some(text);
      return Option.filter(Option.some(/^\d{1,16}$/.test(text) ? Number(text) : NaN), Number.isSafeInteger);
    },
    () => "a seed, such as 17, or a link of the playground, such as basic/no-failure/4-drop-7",
  ),
  Argument.withDescription("The seed, as check prints it, or a link of the playground"),
);

export const only = Flag.String("only").pipe(
  Flag.withMetavar("LIST"),
  Flag.filterMap(
    (text) =>
      /^(none|\d{1,9}(,\d{1,9})*)$/.test(text)
        ? Option.some(text === "none" ? [] : text.split(",").map(Number))
        : Option.none<readonly number[]>(),
    () => "indexes of faults with commas between, such as 3,17, or none",
  ),
  Flag.withDescription(
    "Inject only these faults of the seed, by their numbers, separated by commas; none for no faults",
  ),
  Flag.optional,
);

export const clients = wholeNumber("clients", 1, 1000).pipe(
  Flag.withDescription("At most this many clients. Default: the seed chooses"),
  Flag.optional,
);

/** What to simulate, according to the flags: a protocol or a known bug. */
export function targetOf(flags: {
  readonly protocol: Option.Option<string>;
  readonly exhibit: Option.Option<string>;
}): Target {
  return Option.match(flags.exhibit, {
    onSome: (name) => ({ kind: "exhibit", name }),
    onNone: () => ({ kind: "protocol", name: Option.getOrElse(flags.protocol, () => usualProtocol) }),
  });
}
