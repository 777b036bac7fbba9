import type { JSX } from "preact";
import { linkTo, type Parameters } from "../address.ts";
import { Live } from "../live.tsx";
import { Heading, Pages, Search, Table, Value } from "../parts.tsx";
import { counted, showCount, showTime } from "../words.ts";

export function Keys({ parameters }: { readonly parameters: Parameters }): JSX.Element {
  const { prefix = "" } = parameters;
  return (
    <>
      <Heading title="Keys">
        <Search label="Prefix" value={prefix} linkOf={(typed) => linkTo("keys", { prefix: typed })} />
      </Heading>
      <Live view="keys" parameters={parameters}>
        {({ rows, next, count }) => (
          <>
            <p class="quiet">{counted(count, "key")}</p>
            <Table
              rows={rows}
              keyOf={({ name }) => JSON.stringify(name)}
              columns={{
                Key: ({ name, key }) => <a href={linkTo("key", name)}>{key}</a>,
                Value: ({ value }) => <code>{value}</code>,
              }}
              empty={prefix === "" ? "There are no keys here." : "There are no keys with this prefix here."}
            />
            <Pages next={next} />
          </>
        )}
      </Live>
      {/* A deleted key is in no list, but has a history. */}
      {prefix !== "" && (
        <p>
          <a href={linkTo("key", { key: prefix })}>The history of the key {prefix}</a>
        </p>
      )}
    </>
  );
}

function titleOf({ key, base64 }: Parameters): string {
  return key ?? `${base64} (base64)`;
}

export function Version({ parameters }: { readonly parameters: Parameters }): JSX.Element {
  const { revision, ...name } = parameters;
  const trail = [
    ["Keys", linkTo("keys")],
    [titleOf(name), linkTo("key", name)],
  ] as const;
  return (
    <>
      <Heading title={`Revision ${showCount(Number(revision))}`} trail={trail} />
      <Live view="version" parameters={parameters} pauseMs={10_000}>
        {({ value }) =>
          value === undefined ? (
            <p class="card empty">The store's history has no put of this key at this revision.</p>
          ) : (
            <Value title="Value" text={value} />
          )
        }
      </Live>
    </>
  );
}

export function Key({ parameters }: { readonly parameters: Parameters }): JSX.Element {
  return (
    <>
      <Heading title={titleOf(parameters)} trail={[["Keys", linkTo("keys")]]} />
      <Live view="key" parameters={parameters} pauseMs={2000}>
        {({ value, changes, omitted, begin }) => (
          <>
            {value === undefined && <p class="card empty">This key does not exist now.</p>}
            <Value title="Value" text={value} />
            <section>
              <h2>History</h2>
              <Table
                rows={changes}
                keyOf={({ revision }) => revision}
                columns={{
                  Revision: ({ revision, value: put }) =>
                    put === undefined ? (
                      showCount(revision)
                    ) : (
                      <a href={linkTo("version", { ...parameters, revision: String(revision) })}>
                        {showCount(revision)}
                      </a>
                    ),
                  Time: ({ at }) => (at === undefined ? <span class="quiet">not recorded</span> : showTime(at)),
                  Value: (change) => (change.value === undefined ? <em>deleted</em> : <code>{change.value}</code>),
                }}
                empty="The store has no changes of this key."
              />
            </section>
            <p class="quiet">
              The store's history begins at revision {showCount(begin)}.
              {omitted > 0 && ` The command synod history also prints the ${counted(omitted, "older change")}.`}
            </p>
          </>
        )}
      </Live>
    </>
  );
}
