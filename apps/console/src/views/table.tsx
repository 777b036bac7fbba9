import type { TableSummary, Views } from "@synod/cli/console-api";
import type { JSX } from "preact";
import { linkTo, type Parameters } from "../address.ts";
import { Live } from "../live.tsx";
import { Badge, Heading, Pages, Search, Table, Value } from "../parts.tsx";
import { counted, showCount } from "../words.ts";

export function Tables({ machines }: Pick<Views["machines"], "machines">): JSX.Element | null {
  const all = machines.flatMap(({ name: machine, tables, isBuiltIn }) =>
    tables.filter(({ rows }) => !isBuiltIn || rows > 0).map((table) => ({ ...table, machine })),
  );
  if (all.length === 0) return null;
  return (
    <section>
      <h2>Tables</h2>
      <Table
        rows={all}
        keyOf={({ machine, name }) => JSON.stringify([machine, name])}
        columns={{
          Table: ({ machine, name }) => <a href={linkTo("table", { machine, table: name })}>{name}</a>,
          Machine: ({ machine }) => machine,
          Rows: ({ rows }) => showCount(rows),
          Indexes: (table) => <Indexes table={table} />,
        }}
        empty=""
      />
    </section>
  );
}

export function TableRows({ parameters }: { readonly parameters: Parameters }): JSX.Element {
  const { machine = "", table = "", key: typed = "" } = parameters;
  const linkOf = (key: string): string => linkTo("table", { machine, table, key: key || undefined });
  const trail = [
    ["Machines", linkTo("machines")],
    [machine, linkTo("state", { machine })],
    [table, linkOf("")],
  ] as const;
  return (
    <>
      <Heading title={typed || table} trail={typed === "" ? trail.slice(0, -1) : trail}>
        <Search label="Key, as JSON" value={typed} linkOf={linkOf} />
      </Heading>
      <Live view="table" parameters={parameters}>
        {({ summary, value, rows, next }) => {
          if (summary === undefined) return <p class="card empty">There is no such table.</p>;
          if (value !== undefined) return <Value title="Row" text={value} />;
          return (
            <>
              <div class="quiet">
                {counted(summary.rows, "row")}, with the key {summary.key.join(", ")}
                <Indexes table={summary} />
              </div>
              <Table
                rows={rows}
                keyOf={({ key }) => key}
                columns={{ Key: ({ key }) => <a href={linkOf(key)}>{key}</a>, Row: (row) => <code>{row.value}</code> }}
                empty="There are no rows here."
              />
              <Pages next={next} />
            </>
          );
        }}
      </Live>
    </>
  );
}

function Indexes({ table: { rows, indexes, progress } }: { readonly table: TableSummary }): JSX.Element {
  return (
    <div>
      {indexes.map(({ name, fields, isUnique, isReady, duplicates }) => (
        <div key={name}>
          {name} ({fields.join(", ")}) {isUnique && <Badge state="unique" />} {!isReady && <Badge state="filling" />}{" "}
          {duplicates > 0 && <span class="badge bad">{counted(duplicates, "duplicate")}</span>}
        </div>
      ))}
      {progress && (
        <div>
          {showCount(progress.rows)} of {counted(rows, "row")} are converted and indexed
          {progress.obstacle !== undefined && `; the others wait, because ${progress.obstacle}`}.
        </div>
      )}
    </div>
  );
}
