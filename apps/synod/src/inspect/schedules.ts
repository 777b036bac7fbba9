/** `synod schedules`: lists the schedules, and removes one. */
import { wholeNumber } from "@synod/cli/command-line";
import { shellWord } from "@synod/cli/output";
import { NameNotFound } from "@synod/client/internal";
import * as Option from "effect/Option";
import * as Command from "effect/cli/Command";
import * as Flag from "effect/cli/Flag";
import { showTime } from "../time-flag.ts";
import { answering, commonFlags, described, maxCompared, word } from "./answering.ts";
import { table } from "./text.ts";

const defaultLimits = { text: 100, json: 10_000 } as const;
const stageWords = { planned: "at", due: "waits for an instance since" } as const;

const remove = Command.make(
  "remove",
  { name: word("NAME", "The name of a schedule"), ...commonFlags },
  answering(async ({ cluster, options }, { name }) => {
    if (await cluster.removeSchedule(name, options)) return { lines: ["OK"], data: true };
    const others = await cluster.inspect().schedules({ limit: maxCompared, ...options });
    const names = others.map((each) => each.name);
    throw new NameNotFound(`there is no schedule ${name}`, name, names);
  }),
).pipe(described("removes a schedule", "Runs that it has started go on"));

export const schedulesCommand = Command.make(
  "schedules",
  {
    from: Flag.String("from").pipe(Flag.withDescription("Begin at this name"), Flag.withDefault("")),
    limit: wholeNumber("limit", 1, Number.MAX_SAFE_INTEGER - 1).pipe(
      Flag.withDescription(
        `Print at most this many schedules. Default: ${defaultLimits.text}, or ${defaultLimits.json} with --json`,
      ),
      Flag.optional,
    ),
    ...commonFlags,
  },
  answering(async ({ cluster, options, commandLine }, { from, limit: given, json }) => {
    const limit = Option.getOrElse(given, () => defaultLimits[json ? "json" : "text"]);
    const read = await cluster.inspect().schedules({ from, limit: limit + 1, ...options });
    const page = read.slice(0, limit);
    const next = read[limit]?.name;
    const rows = page.map(({ name, rule, workflow = "-", stage, at }) => {
      return [name, rule, workflow, `${stageWords[stage]} ${showTime(at)}`];
    });
    const lines = table(["schedule", "rule", "workflow", "next run"], rows, "no schedules");
    if (next === undefined) return { lines, data: page };
    const more = `(more with: ${commandLine(`schedules --from=${shellWord(next)} --limit ${limit}`)})`;
    return { lines: [...lines, more], data: page, next };
  }),
).pipe(described("lists the schedules with their next runs, or removes one"), Command.withSubcommands([remove]));
