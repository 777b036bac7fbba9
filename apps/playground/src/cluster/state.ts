/** The actions of the user on the cluster in the tab, and the state that is shown. */
import { signal } from "@preact/signals";
import { type ClusterStatus } from "@synod/client";
import {
  clusterCommands,
  commandsOf,
  runLine,
  showText,
  storeVerbs,
  visibleData,
  withHelp,
  type ShellCommands,
} from "@synod/client/internal/prompt";
import { TabCluster } from "./cluster.ts";

export const cluster = signal<TabCluster | undefined>(undefined);
export const status = signal<ClusterStatus | undefined>(undefined);
/** The reason why the cluster could not be started. */
export const failure = signal<string | undefined>(undefined);

export interface Exchange {
  readonly line: string;
  /** Undefined until the reply arrives. */
  readonly reply: string | undefined;
}

/** The commands and replies at the prompt, the latest last. */
export const talk = signal<readonly Exchange[]>([]);
const keptExchanges = 100;

/** The number of commands that were applied in each of the last seconds. */
export const rates = signal<readonly number[]>([]);
const shownRates = 60;

/** Whether the page sends commands as fast as they are answered. */
export const isLoaded = signal(false);
const callsAtOnce = 512;
const loadKeys = 1000;

let commands: ShellCommands = {};

export async function startCluster(): Promise<void> {
  try {
    const started = await TabCluster.start();
    const desk = clusterCommands({ cluster: started, roles: started.roles, quit: () => undefined });
    const { quit: _, ...ofCluster } = desk;
    commands = withHelp({ ...commandsOf(storeVerbs, started.client), ...ofCluster });
    cluster.value = started;
    watch(started);
  } catch (cause) {
    failure.value = messageOf(cause);
  }
}

/** Reads the state of the cluster every second. Waits for one report before it asks for the next. */
function watch(watched: TabCluster): void {
  let before = { at: performance.now(), count: 0 };
  const look = async (): Promise<void> => {
    const seen = await watched.status();
    const count = Math.max(0, ...seen.roles.map(({ report }) => report?.status.commands ?? 0));
    const at = performance.now();
    const rate = (1000 * Math.max(0, count - before.count)) / (at - before.at);
    // The first report contains the commands from before the page was loaded, so it gives no rate.
    if (status.value !== undefined) rates.value = [...rates.value, Math.round(rate)].slice(-shownRates);
    before = { at, count };
    status.value = seen;
    setTimeout(() => void look(), 1000);
  };
  void look();
}

export async function say(line: string): Promise<void> {
  const asked: Exchange = { line, reply: undefined };
  talk.value = [...talk.value, asked].slice(-keptExchanges);
  const reply = await runLine(commands, line);
  const shown = reply === undefined ? "" : visibleData(showText(reply));
  talk.value = talk.value.map((each) => (each === asked ? { line, reply: shown } : each));
  status.value = (await cluster.value?.status()) ?? status.value;
}

export async function toggleLoad(): Promise<void> {
  isLoaded.value = !isLoaded.value;
  const client = cluster.value?.client;
  for (let first = 0; isLoaded.value && client !== undefined; first += callsAtOnce) {
    const calls = Array.from({ length: callsAtOnce }, (_, index) => {
      const number = first + index;
      return client.put(`load/${number % loadKeys}`, String(number));
    });
    try {
      await Promise.all(calls);
    } catch (cause) {
      isLoaded.value = false;
      talk.value = [...talk.value, { line: "# load", reply: `(error) ${messageOf(cause)}` }].slice(-keptExchanges);
    }
  }
}

function messageOf(cause: unknown): string {
  return cause instanceof Error ? cause.message : String(cause);
}
