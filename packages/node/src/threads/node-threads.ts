/** The threads of a node, seen from the main thread. */
import { runPromise, Supervisor, type ActorError, type RoleReport, type SupervisorSettings } from "@synod/actors";
import { rolesOfThread } from "@synod/actors/internal";
import type { TlsKeys } from "@synod/transports/network";
import Comlink, { type Remote } from "comlink";
import * as Effect from "effect/Effect";
import type * as Scope from "effect/Scope";
import { remedyFor } from "../network/remedy.ts";
import type { NodeNetwork } from "../network/settings.ts";
import type { ConsensusControl, MainCalls, NodeReport, TailReport } from "./calls.ts";
import { startService, type RunningService } from "./service.ts";

export interface NodeThreadsSettings extends Omit<SupervisorSettings, "placement" | "separate"> {
  readonly node: number;
  readonly network: NodeNetwork;
  /** The present keys for the network. */
  readonly keys: () => TlsKeys | undefined;
  readonly main: Omit<MainCalls, "notice">;
}

export class NodeThreads {
  readonly supervisor: Supervisor;
  readonly #keys: NodeThreadsSettings["keys"];

  private constructor(supervisor: Supervisor, keys: NodeThreadsSettings["keys"]) {
    this.supervisor = supervisor;
    this.#keys = keys;
  }

  /** Starts the threads. When the scope closes, a leader hands over, and they stop. */
  static readonly start = Effect.fnUntraced(function* ({
    node,
    network,
    keys,
    main,
    ...settings
  }: NodeThreadsSettings): Effect.fn.Return<NodeThreads, ActorError, Scope.Scope> {
    let threads: NodeThreads | undefined;
    let given = keys();
    // The keys may have been renewed while the threads read the log.
    const started = Effect.suspend(() => (threads === undefined || given === keys() ? Effect.void : threads.renew));
    const supervisor = yield* Supervisor.start({
      ...settings,
      placement: "node",
      separate: {
        script: { name: "consensus-thread", beside: import.meta.url },
        settings: () => ({ network: { ...network, tls: (given = keys()) } }),
        calls: { ...main, notice: settings.onNotice } satisfies MainCalls,
        remedy: remedyFor(node, network),
        started,
      },
    });
    threads = new NodeThreads(supervisor, keys);
    yield* started;
    // A thread that has ended, or is blocked, has nothing to hand over.
    const handOver = Effect.timeoutOption(Effect.ignore(threads.#call((thread) => thread.handOver())), "3 seconds");
    yield* Effect.addFinalizer(() => handOver);
    return threads;
  });

  get actors(): Supervisor["actors"] {
    return this.supervisor.actors;
  }

  /** Empty while the threads do not run, or the consensus thread does not answer. */
  get threadReports(): Effect.Effect<readonly NodeReport[]> {
    return this.supervisor.threadReports;
  }

  get report(): Effect.Effect<readonly RoleReport[]> {
    return Effect.map(this.threadReports, (reports) => {
      const { clients, connectedNodes, differentNodes } = reports[0]?.network ?? {};
      const ofNetwork = { clients, connectedNodes: connectedNodes?.join(), differentNodes: differentNodes?.join() };
      return reports.flatMap(({ network: _, ...report }) => rolesOfThread({ ...report, ...ofNetwork }));
    });
  }

  /** Gives the present keys to the consensus thread. A later thread gets them when it starts. */
  get renew(): Effect.Effect<void> {
    return Effect.ignore(
      this.#call(async (thread) => {
        const tls = this.#keys();
        if (tls !== undefined) await thread.renew(tls);
      }),
    );
  }

  /** Undefined while the threads do not run. */
  tail(...asked: Parameters<ConsensusControl["tail"]>): Promise<TailReport | undefined> {
    const report = this.#call((thread) => thread.tail(...asked));
    return runPromise(Effect.orElseSucceed(report, () => undefined));
  }

  /** Tells the node the present addresses of other nodes. A thread that has just ended gets them with the next call. */
  locate(addresses: Readonly<Record<number, string>>): Promise<void> {
    return runPromise(Effect.ignore(this.#call((thread) => thread.locate(addresses))));
  }

  /** The service ends at once while the threads do not run. @param main the functions that it may call */
  serveEtcd<Control>(main: object): Promise<RunningService<Control>> {
    return startService(main, async (port) => {
      const passed = this.#call((thread) => thread.serveEtcd(Comlink.transfer(port, [port])).then(() => true));
      // An error without a cause means that the thread has ended.
      const served = Effect.catch(passed, ({ cause }) => (cause === undefined ? Effect.void : Effect.die(cause)));
      if ((await runPromise(served)) !== true) port.close();
    });
  }

  #call<Answer>(
    call: (thread: Remote<ConsensusControl>) => Promise<Answer>,
  ): Effect.Effect<Answer | undefined, ActorError> {
    return this.supervisor.call<ConsensusControl, Answer>(call);
  }
}
