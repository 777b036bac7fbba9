import type { JSX } from "preact";
import { Live } from "../live.tsx";
import { Heading, Table } from "../parts.tsx";
import { showCount } from "../words.ts";

export function Locks(): JSX.Element {
  return (
    <>
      <Heading title="Locks" />
      <Live view="locks">
        {({ locks }) => (
          <Table
            rows={locks}
            keyOf={({ name }) => name}
            columns={{
              Name: ({ name }) => name,
              Kind: ({ kind, size }) => (size === 1 ? kind : `${kind} of ${showCount(size)}`),
              "Held by": ({ holders }) =>
                holders.map(({ holder, token }) => (
                  <p>
                    {holder} <span class="quiet">token {token}</span>
                  </p>
                )),
              Waiters: ({ waiters }) => showCount(waiters.length),
            }}
            empty="No lock, semaphore or election is held."
          />
        )}
      </Live>
    </>
  );
}
