import type { ScheduleSummary } from "@synod/jobs/internal";
import type { JSX } from "preact";
import { linkTo, type Parameters } from "../address.ts";
import { Live } from "../live.tsx";
import { Heading, NameSearch, Pages, Table } from "../parts.tsx";
import { showDue, showExactDuration, showTime } from "../words.ts";

export function Schedules({ parameters }: { readonly parameters: Parameters }): JSX.Element {
  return (
    <>
      <Heading title="Schedules">
        <NameSearch />
      </Heading>
      <Live view="schedules" parameters={parameters}>
        {({ rows, next }) => (
          <>
            <Table
              rows={rows}
              keyOf={({ name }) => name}
              columns={{
                Schedule: ({ name }) => name,
                Rule: ({ rule }) => showRule(JSON.parse(rule)),
                Workflow: ({ workflow }) =>
                  workflow !== undefined && <a href={linkTo("runs", { workflow })}>{workflow}</a>,
                "Next run": showNext,
              }}
              empty="There are no schedules here."
            />
            <Pages next={next} />
          </>
        )}
      </Live>
    </>
  );
}

function showNext({ stage, at }: ScheduleSummary): string {
  return stage === "due" ? `due since ${showTime(at)}` : `${showTime(at)} (${showDue(at)})`;
}

function showRule({ cron, timeZone, everyMs }: { cron?: string; timeZone?: string; everyMs?: number }): string {
  return everyMs === undefined ? `${cron} (${timeZone})` : `every ${showExactDuration(everyMs)}`;
}
