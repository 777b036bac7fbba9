import type { ScheduleSummary } from "@synod/jobs/internal";
import type { JSX } from "preact";
import { Live } from "../live.tsx";
import { Heading, Table } from "../parts.tsx";
import { showDue, showDuration, showTime } from "../words.ts";

export function Schedules(): JSX.Element {
  return (
    <>
      <Heading title="Schedules" />
      <Live view="schedules">
        {({ schedules }) => (
          <Table
            rows={schedules}
            keyOf={({ name }) => name}
            columns={{
              Schedule: ({ name }) => name,
              Rule: ({ rule }) => showRule(JSON.parse(rule)),
              "Next run": showNext,
            }}
            empty="There are no schedules."
          />
        )}
      </Live>
    </>
  );
}

function showNext({ stage, at }: ScheduleSummary): string {
  return stage === "due" ? `due since ${showTime(at)}` : `${showTime(at)} (${showDue(at)})`;
}

function showRule({ cron, timeZone, everyMs }: { cron?: string; timeZone?: string; everyMs?: number }): string {
  return everyMs === undefined ? `${cron} (${timeZone})` : `every ${showDuration(everyMs)}`;
}
