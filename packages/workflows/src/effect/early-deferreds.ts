/**
 * Keeps the deferreds that are completed before their executions start. Each is the input of a run of its own, whose id lets the
 * first completion win. An execution looks there for a deferred that it lacks. After `keepMs` that run ends, and first sends its
 * deferred to the execution, which may have started without awaiting it yet.
 */
import * as Effect from "effect/Effect";
import type * as Scope from "effect/Scope";
import { createHash } from "node:crypto";
import { defaultKeepMs } from "../machine/limits.ts";
import type { Run, WorkflowOptions } from "../worker/types.ts";
import type { Workflow } from "../worker/workflow.ts";
import { patiently, send, type HasWorkflows } from "./calls.ts";
import type { Event } from "./history.ts";

export interface DeferredName {
  readonly workflow: string;
  readonly id: string;
  readonly name: string;
}

/** The exit is JSON. */
export interface Completion extends DeferredName {
  readonly exit: unknown;
}

const keeper = "synod/early-deferreds";

export class EarlyDeferreds {
  readonly #cluster: HasWorkflows;

  constructor(cluster: HasWorkflows) {
    this.#cluster = cluster;
  }

  /** Works on the runs that keep deferreds, until the scope closes. */
  work(options: Pick<WorkflowOptions, "keepMs" | "onError">): Effect.Effect<unknown, never, Scope.Scope> {
    const { keepMs = defaultKeepMs, onError } = options;
    const keep = async (run: Run, completion: Completion): Promise<boolean> => {
      await run.sleep(keepMs);
      return run.step("send", ({ signal }) => Effect.runPromise(this.#send(completion), { signal }));
    };
    return Effect.acquireRelease(
      Effect.sync(() => this.#cluster.workflow(keeper, keep, { keepMs: 1000, onError })),
      (defined) => Effect.promise(() => defined.close()),
    );
  }

  find(deferred: DeferredName): Effect.Effect<Completion | undefined> {
    const run = patiently((signal) => this.#runs.get(idOf(deferred), { signal }));
    return Effect.map(run, (found) => found?.input);
  }

  /** The completion that counts: an early one, or else this one. */
  first(completion: Completion): Effect.Effect<Completion> {
    return Effect.map(this.find(completion), (early) => early ?? completion);
  }

  /** Sends a completion to its execution, or keeps it if there is none. */
  deliver(completion: Completion): Effect.Effect<void> {
    const sendFirst = Effect.flatMap(this.first(completion), (first) => this.#send(first));
    return Effect.gen({ self: this }, function* () {
      if (yield* sendFirst) return;
      yield* patiently((signal) => this.#runs.start(completion, { id: idOf(completion), signal }));
      // The execution may have started meanwhile, and looked in vain.
      yield* sendFirst;
    });
  }

  get #runs(): Workflow<Completion> {
    return this.#cluster.workflow<Workflow<Completion>>(keeper);
  }

  #send(completion: Completion): Effect.Effect<boolean> {
    return send(this.#cluster, completion.workflow, completion.id, eventOf(completion));
  }
}

export function eventOf({ name, exit }: Completion): Event {
  return { type: "deferred", name, exit };
}

/** The names together may be longer than an id. */
function idOf({ workflow, id, name }: DeferredName): string {
  return createHash("sha256")
    .update(JSON.stringify([workflow, id, name]))
    .digest("hex");
}
