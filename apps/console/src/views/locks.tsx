import type { LockClient, Some } from "@synod/cli/console-api";
import type { JSX } from "preact";
import type { Parameters } from "../address.ts";
import { Live } from "../live.tsx";
import { Heading, NameSearch, Pages, Table } from "../parts.tsx";
import { showCount } from "../words.ts";

export function Locks({ parameters }: { readonly parameters: Parameters }): JSX.Element {
  return (
    <>
      <Heading title="Locks">
        <NameSearch />
      </Heading>
      <Live view="locks" parameters={parameters}>
        {({ rows, next }) => (
          <>
            <Table
              rows={rows}
              keyOf={({ name, kind }) => `${kind} ${name}`}
              columns={{
                Name: ({ name }) => name,
                Kind: ({ kind, size }) => (size === 1 ? kind : `${kind} of ${showCount(size)}`),
                "Held by": ({ holders }) => <Clients {...holders} />,
                "Waiters, in order": ({ waiters }) => <Clients {...waiters} />,
              }}
              empty="No lock, semaphore or election is held here."
            />
            <Pages next={next} />
          </>
        )}
      </Live>
    </>
  );
}

function Clients({ first, count }: Some<LockClient>): JSX.Element {
  return (
    <>
      {first.map(({ holder, token }) => (
        <p>
          {holder ?? <em>no name</em>} {token > 0 && <span class="quiet">token {token}</span>}
        </p>
      ))}
      {count > first.length && <p class="quiet">and {showCount(count - first.length)} more</p>}
    </>
  );
}
