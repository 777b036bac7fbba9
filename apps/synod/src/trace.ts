/** `synod trace`: shows the messages of a protocol in a scenario. The real roles send them. */
import { costOf, drawSequence, scenarios, type Scenario, type Trace } from "@synod/stage/internal";
import * as Effect from "effect/Effect";
import { ProgramError } from "@synod/cli/failure";

export interface TraceSettings {
  readonly protocol: string | undefined;
  readonly scenario: string | undefined;
  readonly json: boolean;
  /** The width of the terminal into which the diagram must fit; undefined for no limit. */
  readonly columns?: number | undefined;
}

/** Returns the output without its last newline. */
export const trace = Effect.fnUntraced(function* ({
  protocol,
  scenario,
  json,
  columns,
}: TraceSettings): Effect.fn.Return<string, ProgramError> {
  const played = (yield* find(protocol, scenario)).run();
  if (json) return JSON.stringify({ ...played, cost: costOf(played.messages) });
  return columns === undefined ? drawSequence(played).trimEnd() : drawWithin(played, columns);
});

/**
 * If the lifelines leave little room, labels are shortened further, because a wrapped row would destroy the diagram.
 */
function drawWithin(played: Trace, columns: number): string {
  const [title = "", diagram = "", ...rest] = drawSequence(played, { fitWidth: columns }).trimEnd().split("\n\n");
  const rows = diagram.split("\n").map((row) => row.slice(0, columns).trimEnd());
  return [title, rows.join("\n"), ...rest].join("\n\n");
}

/** Lists the scenarios of one protocol or of all. */
export const listScenarios = Effect.fnUntraced(function* ({
  protocol,
  json,
}: TraceSettings): Effect.fn.Return<string, ProgramError> {
  const listed = protocol === undefined ? scenarios : yield* ofProtocol(protocol);
  if (json) return JSON.stringify(listed.map(({ protocol: of, name, title }) => ({ protocol: of, name, title })));
  const commandOf = ({ protocol: of, name }: Scenario): string => `${of} ${name}`;
  const width = Math.max(...listed.map((each) => commandOf(each).length));
  return listed.map((each) => `${commandOf(each).padEnd(width)}  ${each.title}`).join("\n");
});

const find = Effect.fnUntraced(function* (
  protocol: string | undefined,
  name: string | undefined,
): Effect.fn.Return<Scenario, ProgramError> {
  if (protocol === undefined) return yield* refuse(`expected a protocol and a scenario; ${protocolsThereAre()}`);
  const there = yield* ofProtocol(protocol);
  const names = there.map((each) => each.name).join(", ");
  if (name === undefined) return yield* refuse(`expected a scenario of ${protocol}, one of ${names}`);
  const found = there.find((each) => each.name === name);
  return found ?? (yield* refuse(`${protocol} has no scenario ${JSON.stringify(name)}; expected one of ${names}`));
});

function ofProtocol(protocol: string): Effect.Effect<readonly Scenario[], ProgramError> {
  const there = scenarios.filter((each) => each.protocol === protocol);
  if (there.length > 0) return Effect.succeed(there);
  return refuse(`there is no protocol ${JSON.stringify(protocol)}; ${protocolsThereAre()}`);
}

function protocolsThereAre(): string {
  const protocols = new Set(scenarios.map(({ protocol }) => protocol));
  return `the protocols are ${[...protocols].join(", ")}; synod trace --list names their scenarios`;
}

function refuse(message: string): Effect.Effect<never, ProgramError> {
  return Effect.fail(new ProgramError({ message: `trace: ${message}` }));
}
