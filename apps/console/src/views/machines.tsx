import type { StateRow, StateStep, Views } from "@synod/cli/console-api";
import type { JSX } from "preact";
import { linkTo, type Parameters } from "../address.ts";
import { Live } from "../live.tsx";
import { Heading, Pages, Search, Table, Value } from "../parts.tsx";
import { showBytes, showCount } from "../words.ts";
import { Tables } from "./table.tsx";

type Path = readonly StateStep[];

/** What Find looks for in each kind of value. */
const searched: Readonly<Record<string, string>> = { object: "Key", map: "Key", set: "Member", array: "Index" };

export function Machines(): JSX.Element {
  return (
    <>
      <Heading title="Machines" />
      <Live view="machines">
        {({ machines, executorNode }) => (
          <>
            {executorNode > 0 && <p class="quiet">Node {executorNode} runs their commands.</p>}
            <Table
              rows={builtInLast(machines)}
              keyOf={({ name }) => name}
              columns={{
                Machine: ({ name, isBuiltIn }) =>
                  isBuiltIn ? (
                    <>
                      {name} <span class="badge">built in</span>
                    </>
                  ) : (
                    <a href={linkTo("state", { machine: name })}>{name}</a>
                  ),
                Version: ({ version }) => version,
                Size: ({ sizeBytes, isBuiltIn }) => !isBuiltIn && showBytes(sizeBytes),
                Timers: ({ timers }) => showCount(timers),
              }}
              empty="There are no machines."
            />
            <Tables machines={builtInLast(machines)} />
          </>
        )}
      </Live>
    </>
  );
}

function builtInLast(machines: Views["machines"]["machines"]): Views["machines"]["machines"] {
  return machines.toSorted((one, other) => Number(one.isBuiltIn) - Number(other.isBuiltIn));
}

export function State({ parameters }: { readonly parameters: Parameters }): JSX.Element {
  const { machine = "" } = parameters;
  const path = pathOf(parameters["path"]);
  const linkOf = (keys: Path): string => linkTo("state", { machine, path: JSON.stringify(keys) });
  const levels = [machine, ...path].map((key, depth) => [nameOf(key), linkOf(path.slice(0, depth))] as const);
  return (
    <>
      <Heading
        title={nameOf(path.at(-1) ?? machine)}
        trail={[["Machines", linkTo("machines")], ...levels.slice(0, -1)]}
      />
      <Live view="state" parameters={parameters}>
        {({ kind = "", summary, value, rows, next }) => (
          <>
            <div class="summary">
              <p class="quiet">{summary ?? "There is no value at this path."}</p>
              {searched[kind] && (
                <Search label={searched[kind]} isRequired linkOf={(find) => linkOf([...path, { find }])} />
              )}
            </div>
            <Value title="Value" text={value} />
            {summary !== undefined && value === undefined && (
              <Table<StateRow>
                rows={rows}
                keyOf={({ step, label }) => JSON.stringify([step, label])}
                columns={{
                  ...(kind === "set"
                    ? { Member: (row) => <a href={linkOf([...path, row.step])}>{row.value}</a> }
                    : {
                        Key: ({ step, label }) => <a href={linkOf([...path, step])}>{label}</a>,
                        Value: (row) => <code>{row.value}</code>,
                      }),
                }}
                empty="There are no entries here."
              />
            )}
            <Pages next={next} />
          </>
        )}
      </Live>
    </>
  );
}

function nameOf(step: StateStep): string {
  return String(typeof step === "object" ? step?.find : step);
}

function pathOf(json = "[]"): Path {
  try {
    const path: unknown = JSON.parse(json);
    return Array.isArray(path) ? path : [];
  } catch {
    // The server gets the same path, and its refusal is shown.
    return [];
  }
}
