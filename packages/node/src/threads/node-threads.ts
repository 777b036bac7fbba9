/** The threads of a node, seen from the main thread. */
import { runPromise, Supervisor, type ActorError, type RoleReport, type SupervisorSettings } from "@synod/actors";
import { startErrorOf, pause, rolesOfThread, runFork, ThreadEnded } from "@synod/actors/internal";
import type { ConfigurationError } from "@synod/calls/internal";
import type { TlsKeys } from "@synod/transports/network";
import Comlink, { type Remote } from "comlink";
import * as Deferred from "effect/Deferred";
import * as Effect from "effect/Effect";
import type * as Scope from "effect/Scope";
import { remedyFor } from "../network/remedy.ts";
import type { NodeNetwork } from "../network/settings.ts";
import type { ConsensusControl, MainCalls, NodeReport, TailReport } from "../thread-calls/calls.ts";
import { startService, type RunningService } from "../thread-calls/service.ts";

export interface NodeThreadsSettings extends Omit<SupervisorSettings, "placement" | "separate"> {
  readonly node: number;
  readonly network: NodeNetwork;
  /** The keys for the network. */
  readonly keys: { readonly present: () => TlsKeys | undefined; readonly watch: (renewed: () => void) => void };
  readonly main: Omit<MainCalls, "notice">;
}

export class NodeThreads {
  readonly supervisor: Supervisor;

  private constructor(supervisor: Supervisor) {
    this.supervisor = supervisor;
  }

  /** Starts the threads. When the scope closes, a leader hands over, and they stop. */
  static readonly start = Effect.fnUntraced(function* ({
    node,
    network,
    keys,
    main,
    ...settings
  }: NodeThreadsSettings): Effect.fn.Return<NodeThreads, ActorError | ConfigurationError, Scope.Scope> {
    const running = Deferred.makeUnsafe<NodeThreads>();
    const renew = (): void =>
      void runFork(Effect.flatMap(Deferred.await(running), (each) => each.#renew(keys.present())));
    keys.watch(renew);
    let given = keys.present();
    const supervisor = yield* Supervisor.start({
      ...settings,
      placement: "node",
      separate: {
        script: { name: "consensus-thread", beside: import.meta.url },
        settings: () => ({ network: { ...network, tls: (given = keys.present()) } }),
        calls: { ...main, notice: settings.onNotice } satisfies MainCalls,
        remedy: remedyFor(node, network),
        // The keys may have been renewed while the threads read the log.
        started: () => given === keys.present() || renew(),
      },
    }).pipe(Effect.mapError(startErrorOf));
    const threads = new NodeThreads(supervisor);
    yield* Deferred.succeed(running, threads);
    // A thread that has ended, or is blocked, has nothing to hand over.
    const handOver = Effect.ignore(threads.#call((thread) => thread.handOver()));
    yield* Effect.addFinalizer(() => Effect.raceFirst(handOver, pause(3000)));
    return threads;
  });

  get actors(): Supervisor["actors"] {
    return this.supervisor.actors;
  }

  /** Empty while the threads do not run, or the consensus thread does not answer. */
  get threadReports(): Effect.Effect<readonly NodeReport[]> {
    return this.supervisor.threadReports;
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
      const served = Effect.catch(passed, ({ cause }) =>
        cause instanceof ThreadEnded ? Effect.void : Effect.die(cause),
      );
      if ((await runPromise(served)) !== true) port.close();
    });
  }

  #renew(tls: TlsKeys | undefined): Effect.Effect<void> {
    return tls === undefined ? Effect.void : Effect.ignore(this.#call((thread) => thread.renew(tls)));
  }

  #call<Answer>(
    call: (thread: Remote<ConsensusControl>) => Promise<Answer>,
  ): Effect.Effect<Answer | undefined, ActorError> {
    return this.supervisor.call<ConsensusControl, Answer>(call);
  }
}

export function roleReportsOf(reports: readonly NodeReport[]): readonly RoleReport[] {
  const { clients, connectedNodes, differentNodes, clock } = reports[0]?.network ?? {};
  const ofNetwork = {
    ...clock,
    clients,
    connectedNodes: connectedNodes?.join(),
    differentNodes: differentNodes?.join(),
  };
  return reports.flatMap(({ network: _, ...report }) => rolesOfThread({ ...report, ...ofNetwork }));
}
