import type { Views } from "@synod/cli/console-api";
import type { JSX } from "preact";
import { Live } from "../live.tsx";
import { Badge, Facts, Heading } from "../parts.tsx";
import { noAnswer } from "../server.ts";
import { counted, showBytes, showCount } from "../words.ts";

export function Nodes(): JSX.Element {
  return (
    <>
      <Heading title="Nodes" />
      <Live view="nodes">{(data) => <NodeCards {...data} />}</Live>
      <section>
        <h2>The doctor's findings</h2>
        {/* Each examination commits an entry. */}
        <Live view="findings" pauseMs={10_000}>
          {(data) => <Findings {...data} />}
        </Live>
      </section>
    </>
  );
}

function NodeCards({ nodes, lacksLeader }: Views["nodes"]): JSX.Element {
  const isSilent = nodes.every(({ state }) => state === "down");
  return (
    <>
      {(isSilent || lacksLeader) && (
        <p class="callout bad" role="alert">
          <strong>{isSilent ? noAnswer : "None of the nodes that answer is the leader"}</strong>
        </p>
      )}
      <ul class="nodes">
        {nodes.map(({ node, address, state, failure, appliedSlot, lagSlots, logBytes }) => (
          <li class="card" key={node}>
            <h2>
              Node {node} <Badge state={state} />
            </h2>
            <p class="quiet">{address}</p>
            {failure !== undefined && <p class="error">{failure}</p>}
            <Facts
              facts={{
                Applied: appliedSlot === undefined ? undefined : showCount(appliedSlot),
                Lag: lagSlots === undefined ? undefined : counted(lagSlots, "slot"),
                Log: logBytes === undefined ? undefined : showBytes(logBytes),
              }}
            />
          </li>
        ))}
      </ul>
    </>
  );
}

function Findings({ problems }: Views["findings"]): JSX.Element {
  if (problems === undefined)
    return <p class="card empty">The doctor examines only nodes that run in processes of their own.</p>;
  if (problems.length === 0) return <p class="callout good">No problems.</p>;
  return (
    <ul class="card findings">
      {problems.map(({ severity, problem, remedy }) => (
        <li>
          <Badge state={severity} />
          <div>
            <p class="sentence">{problem}</p>
            <p class="quiet">{remedy}</p>
          </div>
        </li>
      ))}
    </ul>
  );
}
