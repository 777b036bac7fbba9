/** `synod machines`: lists machines, reads their states and tables, and calls them. */
import { wholeNumber } from "@synod/cli/command-line";
import { shellWord } from "@synod/cli/output";
import { NameNotFound } from "@synod/client/internal";
import { showBytes } from "@synod/client/internal/prompt";
import type { StateEntry, StatePage, ValueSummary } from "@synod/executor/internal";
import * as Option from "effect/Option";
import * as Argument from "effect/cli/Argument";
import * as Command from "effect/cli/Command";
import * as Flag from "effect/cli/Flag";
import {
  answering,
  commonFlags,
  dataWord,
  described,
  limitFlag,
  maxCompared,
  requireName,
  word,
  type Asking,
} from "./answering.ts";
import { tableLines } from "./tables.ts";
import { columns, showData, table } from "./text.ts";

const machineWord = word("MACHINE", "The name of a machine");

const list = Command.make(
  "list",
  commonFlags,
  answering(async ({ cluster, options }) => {
    const machines = await cluster.inspect().machines(options);
    const executorNode = await cluster.inspect().executorNode(options);
    const rows = machines.map(({ name, version, sizeBytes, timers, commands, queries, isBuiltIn }) => {
      const calls = [...commands, ...queries].join(", ") || "(the executor's node lacks its code)";
      return isBuiltIn
        ? [name, version, "-", timers, "(built in)"]
        : [name, version, showBytes(sizeBytes), timers, calls];
    });
    const lines = table(["machine", "version", "size", "timers", "commands and queries"], rows, "no machines");
    const executor = executorNode === 0 ? "the executor's node does not answer" : `executor: node ${executorNode}`;
    return { lines: [...lines, ...tableLines(machines), executor], data: { machines, executorNode } };
  }),
).pipe(described("lists the machines with version, size, timers and tables, and the executor's node"));

const state = Command.make(
  "state",
  {
    machine: machineWord,
    path: word("KEY", "The keys that lead from the state to a value").pipe(Argument.variadic()),
    from: wholeNumber("from", 0, Number.MAX_SAFE_INTEGER).pipe(
      Flag.withDescription("Begin at this position. Default: 0"),
      Flag.withDefault(0),
    ),
    limit: limitFlag("entries", 1000),
    ...commonFlags,
  },
  answering(async (asking, { machine, path, from, limit }) => {
    const page = await asking.cluster.inspect().state(machine, { path, from, limit, ...asking.options });
    if (page === undefined) throw await missingKey(asking, machine, path);
    const more = `(more with: ${asking.commandLine(`machines state --from ${page.next} --limit ${limit}`, machine, ...path)})`;
    return { lines: [...showPage(page), ...(page.next === undefined ? [] : [more])], data: page };
  }),
).pipe(
  described("prints one level of a machine's state", "Small values are printed whole. It needs no code of the machine"),
);

function showPage(page: StatePage): readonly string[] {
  return "value" in page ? [showData(page.value)] : [showValue(page), ...columns(page.entries.map(rowOf))];
}

function rowOf({ key, mapKey, ...value }: StateEntry): readonly string[] {
  return [`  ${shellWord(String(key))}${mapKey === undefined ? "" : ` ${showValue(mapKey)}`}`, showValue(value)];
}

function showValue(summary: ValueSummary): string {
  const { kind, size } = summary;
  return "value" in summary ? showData(summary.value) : `(${kind}${size === undefined ? "" : ` of size ${size}`})`;
}

/** Finds the first word that is wrong. */
async function missingKey(asking: Asking, machine: string, keys: readonly string[]): Promise<NameNotFound> {
  const inspector = asking.cluster.inspect();
  const path = keys.slice(0, -1);
  const key = keys.at(-1);
  if (key === undefined) {
    const names = (await inspector.machines(asking.options)).map(({ name }) => name);
    return new NameNotFound(`there is no machine ${machine}`, machine, names);
  }
  const page = await inspector.state(machine, { path, limit: maxCompared, ...asking.options });
  if (page === undefined) return missingKey(asking, machine, path);
  const names = page.entries.map((entry) => String(entry.key));
  return new NameNotFound(`the ${page.kind} at ${[machine, ...path].join(" ")} has no key ${key}`, key, names);
}

const rowsCommand = Command.make(
  "rows",
  {
    machine: machineWord,
    name: word("TABLE", "One of its tables"),
    prefix: dataWord("KEY", "Only the rows whose key begins with this value, or this list of values, as JSON"),
    after: Flag.String("after").pipe(
      Flag.withDescription("Continue after the page that has printed this"),
      Flag.optional,
    ),
    limit: limitFlag("rows", 1000),
    ...commonFlags,
  },
  answering(async (asking, { machine, name, prefix, after, limit }) => {
    const keys = Option.toArray(prefix);
    const request = { prefix: keys.flat(), after: Option.getOrUndefined(after), limit };
    const page = await asking.cluster.inspect().rows(machine, name, { ...request, ...asking.options });
    if (page === undefined) throw await missingTable(asking, machine, name);
    const lines = page.rows.length === 0 ? ["(no rows)"] : page.rows.map((row) => showData(row));
    const words = [machine, name, ...keys.map((each) => showData(each))];
    const more = `(more with: ${asking.commandLine(`machines rows --after ${page.next} --limit ${limit}`, ...words)})`;
    return { lines: [...lines, ...(page.next === undefined ? [] : [more])], data: page };
  }),
).pipe(described("prints the rows of a table, in the order of its key", "It needs no code of the machine"));

async function missingTable({ cluster, options }: Asking, machine: string, name: string): Promise<NameNotFound> {
  const machines = await cluster.inspect().machines(options);
  requireName(`there is no machine ${machine}`, machine, machines);
  const names = machines.find((each) => each.name === machine)?.tables.map((each) => each.name) ?? [];
  const hint = names.length === 0 ? "; a machine gets its tables at its first call" : "";
  return new NameNotFound(`the machine ${machine} has no table ${name}${hint}`, name, names);
}

const call = Command.make(
  "call",
  {
    machine: machineWord,
    name: word("NAME", "One of its commands or queries"),
    input: dataWord("INPUT", "The input, as JSON. Default: none"),
    ...commonFlags,
  },
  answering(async ({ cluster, options }, { machine, name, input }) => {
    const answer = await cluster.inspect().call(machine, name, Option.getOrUndefined(input), options).catch(withName);
    return { lines: [answer === undefined ? "OK" : showData(answer, 2)], data: answer };
  }),
).pipe(described("runs a command or query of a machine, and prints its answer"));

/** The error of a machine may say all in its name and fields. */
function withName(failure: unknown): never {
  if (failure instanceof NameNotFound || !(failure instanceof Error)) throw failure;
  throw new Error(`${failure.name}: ${failure.message || showData({ ...failure })}`, { cause: failure });
}

export const machinesCommand = Command.make("machines").pipe(
  described("lists machines, reads their states and tables, and calls them"),
  Command.withSubcommands([list, state, rowsCommand, call]),
);
