/** The frame of the page, and the view that its address names. */
import { useSignal } from "@preact/signals";
import type { JSX } from "preact";
import { useEffect, useLayoutEffect, useRef } from "preact/hooks";
import { address, linkTo, partsOf, token, type Parameters } from "./address.ts";
import { asked, Confirmation, mayWrite } from "./confirmation.tsx";
import { clearNotice, notice } from "./notice.ts";
import { Heading } from "./parts.tsx";
import { read } from "./server.ts";
import { Bulk } from "./views/bulk.tsx";
import { Key, Keys, Version } from "./views/keys.tsx";
import { Locks } from "./views/locks.tsx";
import { Machines, State } from "./views/machines.tsx";
import { Nodes } from "./views/nodes.tsx";
import { Job, Jobs, Queues } from "./views/queues.tsx";
import { Run, RunValue } from "./views/run.tsx";
import { Schedules } from "./views/schedules.tsx";
import { TableRows } from "./views/table.tsx";
import { Runs, Workflows } from "./views/workflows.tsx";

type View = (props: { readonly parameters: Parameters }) => JSX.Element;

/** The menu leads to the first view of each section. */
const sections: Readonly<Record<string, Readonly<Record<string, View>>>> = {
  Nodes: { nodes: Nodes },
  Keys: { keys: Keys, key: Key, version: Version },
  Machines: { machines: Machines, state: State, table: TableRows },
  Queues: { queues: Queues, jobs: Jobs, job: Job, "jobs-bulk": Bulk },
  Workflows: { workflows: Workflows, runs: Runs, run: Run, "run-value": RunValue, "runs-bulk": Bulk },
  Schedules: { schedules: Schedules },
  Locks: { locks: Locks },
};

const views = new Map(Object.values(sections).flatMap((section) => Object.entries(section)));

export function App(): JSX.Element {
  const { view, parameters } = partsOf(address.value);
  const Shown = views.get(view) ?? Unknown;
  useArrival();
  return (
    <>
      <header>
        <p class="brand">Synod</p>
        <nav aria-label="Sections">
          {Object.entries(sections).map(([title, section]) => (
            <a
              href={linkTo(Object.keys(section)[0] ?? "")}
              aria-current={Object.hasOwn(section, view) ? "page" : undefined}
            >
              {title}
            </a>
          ))}
        </nav>
        <Session />
      </header>
      <main class="stack" key={`${token.value} ${address.value}`}>
        <Shown parameters={parameters} />
      </main>
      <p class="notice" role="status">
        {notice.value}
      </p>
      {asked.value && <Confirmation question={asked.value} />}
    </>
  );
}

/** Another address is like another page: it begins at its heading, without the dialog or notice of the last one. */
function useArrival(): void {
  const isFirst = useRef(true);
  useLayoutEffect(() => {
    asked.value = undefined;
    clearNotice();
    scrollTo(0, 0);
    if (!isFirst.current) document.querySelector("h1")?.focus();
    isFirst.current = false;
  }, [address.value]);
}

/** The views report a server that does not answer, or refuses the token. No action is offered before this has its answer. */
function Session(): JSX.Element {
  const text = useSignal("");
  useEffect(() => {
    const left = new AbortController();
    let timer: number | undefined;
    const readSession = async (): Promise<void> => {
      const answer = await read("session", {}, left.signal);
      if (left.signal.aborted) return;
      if ("trouble" in answer) {
        timer = setTimeout(() => void readSession(), 1000);
        return;
      }
      mayWrite.value = answer.data.mayWrite;
      text.value = `${answer.data.cluster}${answer.data.mayWrite ? "" : " · read-only"}`;
    };
    void readSession();
    return () => {
      left.abort();
      clearTimeout(timer);
    };
  }, [token.value]);
  return <p class="session quiet">{text}</p>;
}

function Unknown(): JSX.Element {
  return <Heading title="There is no such view" />;
}
