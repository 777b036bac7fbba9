/**
 * The conventions of the command line: help and version are printed to stdout, and each error is one line on stderr.
 */
import type { QuorumSizes } from "@synod/actors";
import * as Console from "effect/Console";
import * as Layer from "effect/Layer";
import * as Option from "effect/Option";
import * as Argument from "effect/cli/Argument";
import * as CliConfig from "effect/cli/CliConfig";
import * as CliOutput from "effect/cli/CliOutput";
import * as Flag from "effect/cli/Flag";
import * as GlobalFlag from "effect/cli/GlobalFlag";
import type * as CliError from "effect/cli/CliError";
import type * as HelpDoc from "effect/cli/HelpDoc";
import { showError } from "@synod/client/internal/prompt";

const plain = CliOutput.defaultFormatter({ colors: false });

const formatter: CliOutput.Formatter = {
  ...plain,
  formatHelpDoc: (doc) => plain.formatHelpDoc({ ...doc, flags: doc.flags.map(withoutValue) }),
  formatVersion: (name, version) => `${name} ${version}`,
  formatError: ({ message }) => message,
};

/** Hides that a `plainFlag` accepts a value. */
function withoutValue(flag: HelpDoc.FlagDoc): HelpDoc.FlagDoc {
  return flag.type === "[=boolean]" ? { ...flag, type: "boolean" } : flag;
}

const presenter: CliOutput.Presenter = {
  present: (event) => {
    switch (event._tag) {
      case "Help":
        return Console.log(formatter.formatHelpDoc(event.helpDoc));
      case "Version":
        return Console.log(formatter.formatVersion(event.name, event.version));
      case "InvalidInvocation": {
        // A value that begins with a dash gives an error for each of its letters.
        const letter = event.errors.find(
          (error) => error._tag === "UnrecognizedOption" && !error.option.startsWith("--"),
        );
        const refusals = (letter === undefined ? event.errors : [letter]).map(showRefusal).join("; ");
        return Console.error(showError(`${refusals}; see ${event.commandPath.join(" ")} --help`));
      }
    }
  },
};

function showRefusal(error: CliError.NonShowHelpErrors): string {
  switch (error._tag) {
    case "InvalidValue":
      return `${error.kind === "flag" ? "--" : ""}${error.option}: expected ${error.expected}, got ${error.value === "" ? "nothing" : JSON.stringify(error.value)}`;
    case "UnrecognizedOption": {
      const looksLikeFlag = /^--[a-z]/.test(error.option);
      const hint = looksLikeFlag
        ? showSuggestions(error.suggestions)
        : " (put -- before a value that begins with a dash)";
      return `unknown flag ${error.option}${hint}`;
    }
    case "UnknownSubcommand":
      return `unknown command ${JSON.stringify(error.subcommand)}${showSuggestions(error.suggestions)}`;
    case "UnexpectedArgument":
      return `unexpected ${error.arguments.map((each) => JSON.stringify(each)).join(" ")}`;
    default:
      return error.message;
  }
}

function showSuggestions(suggestions: readonly string[]): string {
  return suggestions.length === 0 ? "" : ` (did you mean ${suggestions.join(" or ")}?)`;
}

/** The formatting of help texts and errors for all commands. */
export function cliConventions(words: readonly string[]) {
  // The parser splits a word such as -verbose into letters. With -h or -v among them, a write would succeed without effect.
  const end = words.includes("--") ? words.indexOf("--") : undefined;
  const hasLetters = words.slice(1, end).some((word) => /^-[^-]./s.test(word) && /[hv]/.test(word));
  // Behind an operand, -v is a value, too.
  const hasVersionAsValue = words.slice(2, end).some((word) => word === "-v" || word === "--version");
  const builtIns = hasLetters || hasVersionAsValue ? [] : [GlobalFlag.Help, GlobalFlag.Version, GlobalFlag.Completions];
  return Layer.mergeAll(CliOutput.layer(formatter), CliOutput.layerPresenter(presenter), CliConfig.layer({ builtIns }));
}

/** A flag without a value. Otherwise, the next word would be its value if it is `1`, `no` or the like, and not a key. */
export function plainFlag(name: string): Flag.Flag<boolean> {
  return Flag.Boolean(name).pipe(Flag.withOptionalValue("true"), Flag.withDefault(false));
}

export const json = plainFlag("json").pipe(Flag.withDescription("Print one JSON value"));

/** The flags that determine how the replies to many commands are printed. */
export const replies = {
  json: Flag.Boolean("json").pipe(
    Flag.withDescription("Print each reply as a JSON object on one line, with ok and the value or the error"),
    Flag.withDefault(false),
  ),
  strict: Flag.Boolean("strict").pipe(
    Flag.withDescription(
      "Stop at the first command that fails, with exit code 1. This is the default for a pipe or a file; with --no-strict the next line runs, and the exit code is 1 at the end",
    ),
    Flag.optional,
  ),
};

/** The quorum sizes that can be given without names, in this order. */
const phases = ["phase1", "phase2", "fast"] as const;

/**
 * The flag `--quorums NAME=SIZE,...`, with the names of the protocol. `PHASE1,PHASE2` is enough for protocols with
 * these sizes, followed by the size of fast quorums if they exist.
 */
export const quorums = Flag.String("quorums").pipe(
  Flag.withMetavar("NAME=SIZE,..."),
  Flag.filterMap(
    readSizes,
    () => "sizes by name, such as quorum=3,faults=1, or those of phase 1 and phase 2, such as 3,1",
  ),
  Flag.withDescription(
    "Sizes of the quorums, such as phase1=3,phase2=1, or 3,1 for short. Sizes whose quorums might not intersect are refused. Default: those of the protocol",
  ),
  Flag.optional,
);

function readSizes(text: string): Option.Option<QuorumSizes> {
  const parts = text.split(",");
  const isShort = parts.length >= 2 && parts.length <= phases.length && !text.includes("=");
  const sizes = new Map<string, number>();
  for (const [index, part] of parts.entries()) {
    const [, name, size] = /^([a-z]\w*)=(\d{1,2})$/i.exec(isShort ? `${phases[index]}=${part}` : part) ?? [];
    if (name === undefined || sizes.has(name)) return Option.none();
    sizes.set(name, Number(size));
  }
  return Option.some(Object.fromEntries(sizes));
}

/** The role that resolves a collision, in protocols with a choice. */
export type Recovery = "coordinated" | "uncoordinated";

export const recovery = Flag.Literals("recovery", ["coordinated", "uncoordinated"]).pipe(
  Flag.withDescription(
    "With fast: whether the leader (coordinated, the default) or each acceptor (uncoordinated) recovers from a collision",
  ),
  Flag.optional,
);

/** How reads are answered, in protocols with a choice. */
export type Reads = "confirmed" | "leased";

export const reads = Flag.Literals("reads", ["confirmed", "leased"]).pipe(
  Flag.withDescription(
    "With multi: whether a quorum confirms each read (the default), or the leader answers alone under a lease of 200 ms. A lease is safe only if no clock runs more than 10 % faster than another",
  ),
  Flag.optional,
);

/** A flag that takes a whole number from `minimum` to `maximum`. */
export function wholeNumber(name: string, minimum: number, maximum: number): Flag.Flag<number> {
  return Flag.String(name).pipe(
    Flag.withMetavar("NUMBER"),
    Flag.filterMap(
      (text) => readWhole(text, minimum, maximum),
      (text) => expectedWhole(text, minimum, maximum),
    ),
  );
}

/** The highest number that JavaScript counts exactly is mentioned only if the given one is higher. */
function expectedWhole(text: string, minimum: number, maximum: number): string {
  const hasMaximum = maximum < Number.MAX_SAFE_INTEGER || Number(text) > maximum;
  return hasMaximum ? `a whole number from ${minimum} to ${maximum}` : `a whole number of at least ${minimum}`;
}

/** An argument that is a whole number from 1 to `maximum`. */
export function wholeWord(name: string, maximum: number, expected: string): Argument.Argument<number> {
  return Argument.String(name).pipe(
    Argument.filterMap(
      (text) => readWhole(text, 1, maximum),
      () => expected,
    ),
  );
}

function readWhole(text: string, minimum: number, maximum: number): Option.Option<number> {
  const number = /^\d{1,16}$/.test(text) ? Number(text) : NaN;
  return number >= minimum && number <= maximum ? Option.some(number) : Option.none();
}
