import { showError, type Reply } from "@synod/client/internal/prompt";
import * as Console from "effect/Console";
import * as Effect from "effect/Effect";

/** After Ctrl-C, a command gets a moment to cancel its work on the nodes, and to say whether it may still take effect. */
export function cancellable<Given extends Reply>(run: (signal: AbortSignal) => Promise<Given>): Effect.Effect<Given> {
  return Effect.callback((resume, signal) => {
    const running = run(signal);
    void running.then((reply) => resume(Effect.succeed(reply)));
    return Effect.promise((): Promise<Reply> => running).pipe(
      Effect.flatMap((reply) => ("refusal" in reply ? Console.error(showError(reply.refusal)) : Effect.void)),
      Effect.timeoutOption("1 second"),
      Effect.asVoid,
    );
  });
}
