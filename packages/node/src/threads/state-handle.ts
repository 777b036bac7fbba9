/** The state thread, seen from the consensus thread. It may be busy for long, so only one call of each kind waits for it. */
import type { ThreadReport } from "@synod/actors";
import { startWorker } from "@synod/transports/internal/threads";
import Comlink, { type Remote } from "comlink";
import nodeEndpoint from "comlink/dist/esm/node-adapter.mjs";
import { performance } from "node:perf_hooks";
import { setTimeout } from "node:timers/promises";
import type {
  ConsensusCalls,
  LinkView,
  NodeReport,
  StateControl,
  StateSettings,
  StateView,
} from "../thread-calls/calls.ts";

/** How long a report waits for the state thread, in milliseconds. */
const reportMs = 1000;

export interface Exchanging {
  readonly view: () => LinkView;
  readonly take: (view: StateView) => void;
}

export class StateHandle {
  readonly control: Remote<StateControl>;
  readonly #exchanging: Exchanging;
  #exchange: Promise<void> | undefined;
  #isOutdated = false;
  #reports: readonly ThreadReport[] = [];
  #reporting: { readonly sinceMs: number; readonly done: Promise<void> } | undefined;

  constructor(settings: StateSettings, calls: ConsensusCalls, exchanging: Exchanging) {
    const options = { name: `node ${settings.node} state`, workerData: settings, transferList: [settings.path.port] };
    // Without a listener, an error of that thread ends this one, too. The supervisor then starts both again.
    const worker = startWorker({ name: "state-thread", beside: import.meta.url }, options);
    worker.on("exit", (code) => process.exit(code));
    this.control = Comlink.wrap<StateControl>(nodeEndpoint(worker));
    Comlink.expose(calls, nodeEndpoint(worker));
    this.#exchanging = exchanging;
  }

  /** Sends the present view, as soon as the previous one is answered. */
  exchange(): Promise<void> {
    this.#isOutdated = true;
    return (this.#exchange ??= this.#exchangeAll());
  }

  async report(): Promise<readonly NodeReport[]> {
    const reporting = (this.#reporting ??= { sinceMs: performance.now(), done: this.#askForReport() });
    const silentMs = (): number => performance.now() - reporting.sinceMs;
    await Promise.race([reporting.done, setTimeout(Math.max(1, reportMs - silentMs()))]);
    const silentSeconds = this.#reporting === reporting ? silentMs() / 1000 : 0;
    return this.#reports.map((report) => ({ ...report, silentSeconds }));
  }

  async #exchangeAll(): Promise<void> {
    const { view, take } = this.#exchanging;
    while (this.#isOutdated) {
      this.#isOutdated = false;
      take(await this.control.exchange(view()));
    }
    this.#exchange = undefined;
  }

  async #askForReport(): Promise<void> {
    this.#reports = await this.control.report();
    this.#reporting = undefined;
  }
}
