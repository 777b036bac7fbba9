/** Starts runs in one process of an instance, with the real `Workflow`. So the instance takes them in the same command if it has room. */
import { answerTo, command, promiseOf, type ClientOf, type Link, type Routine } from "@synod/calls/internal";
import { decodeData } from "@synod/jobs/internal";
import { workflows } from "@synod/workflows/internal";
import { Workflow, type Definition, type WorkflowRunner } from "@synod/workflows/internal/worker";
import type { Input, Trail } from "./plan.ts";
import type { WorkflowChecker } from "./workflow-checker.ts";

export interface OwnStartsOptions {
  readonly link: Link;
  readonly definition: Definition;
  readonly runner: WorkflowRunner;
  readonly checker: WorkflowChecker;
  readonly reached: (name: string) => void;
}

type Client = ClientOf<typeof workflows>;

const never = new AbortController().signal;

export class OwnStarts {
  readonly #options: OwnStartsOptions;
  /** Those who wait for an answer. */
  readonly #callers = new Set<(failure: unknown) => void>();

  constructor(options: OwnStartsOptions) {
    this.#options = options;
  }

  /** Returns false for a duplicate. @param losesAnswer whether the call fails after its command has run */
  start(id: string, input: Input, losesAnswer: boolean): Routine<boolean> {
    const { link, definition, runner, checker, reached } = this.#options;
    const startRun: Client["startRun"] = async (request) => {
      const answer = await promiseOf(command(link, workflows, "startRun", request, never));
      if (typeof answer !== "boolean") reached(losesAnswer ? "workflows-claims-lost" : "workflows-claimed");
      if (losesAnswer) throw new Error("the answer is lost");
      return answer;
    };
    // A start needs no other command.
    const workflow = new Workflow<Input>({ startRun } as Client, definition.name, {
      definition,
      runner,
      close: () => Promise.resolve(),
    });
    return answerTo((resolve, reject) => {
      this.#callers.add(reject);
      workflow.start(input, { id, ...input.flow }).then(
        ({ isDuplicate }) => {
          // The function returns a trail.
          void runner
            .resultOf(id)
            ?.then((result) => result && checker.completed(id, input.plan, decodeData(result.value) as Trail));
          if (this.#callers.delete(reject)) resolve(!isDuplicate);
        },
        (failure: unknown) => this.#callers.delete(reject) && reject(failure),
      );
    });
  }

  /** The process has ended. */
  end(): void {
    const callers = [...this.#callers];
    this.#callers.clear();
    for (const reject of callers) reject(new Error("the instance has ended"));
  }
}
