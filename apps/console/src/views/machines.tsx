import type { Views } from "@synod/cli/console-api";
import type { JSX } from "preact";
import { linkTo, type Parameters } from "../address.ts";
import { Live } from "../live.tsx";
import { Heading, Pages, Search, Table, Value } from "../parts.tsx";
import { showBytes, showCount } from "../words.ts";
import { Tables } from "./table.tsx";

type Path = readonly (string | number)[];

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
  const levels = [machine, ...path].map((key, depth) => [String(key), linkOf(path.slice(0, depth))] as const);
  return (
    <>
      <Heading
        title={String(path.at(-1) ?? machine)}
        trail={[["Machines", linkTo("machines")], ...levels.slice(0, -1)]}
      >
        <Search label="Key or index" linkOf={(key) => linkOf([...path, key])} />
      </Heading>
      <Live view="state" parameters={parameters}>
        {({ summary, value, rows, next }) => (
          <>
            <p class="quiet">{summary ?? "There is no value at this path."}</p>
            <Value title="Value" text={value} />
            {summary !== undefined && value === undefined && (
              <Table
                rows={rows}
                keyOf={({ key }) => JSON.stringify(key)}
                columns={{
                  Key: ({ key, label }) => <a href={linkOf([...path, key])}>{label}</a>,
                  Value: (row) => <code>{row.value}</code>,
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

function pathOf(json = "[]"): Path {
  try {
    const path: unknown = JSON.parse(json);
    return Array.isArray(path) ? path : [];
  } catch {
    // The server gets the same path, and its refusal is shown.
    return [];
  }
}
