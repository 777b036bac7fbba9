/** Shows the progress of a command in a line on stderr, if stderr is a terminal. */
import * as Effect from "effect/Effect";
import type * as Scope from "effect/Scope";

/** Returns a function that replaces the line, until the scope closes. */
export const openLine = Effect.fnUntraced(function* (
  first: string,
): Effect.fn.Return<(text: string) => void, never, Scope.Scope> {
  const { stderr } = process;
  if (stderr.isTTY !== true) return () => undefined;
  const show = (text: string): void => {
    stderr.cursorTo(0);
    // A text as wide as the terminal would wrap into the next line, and could not be replaced.
    stderr.write(text.slice(0, stderr.columns - 1));
    stderr.clearLine(1);
  };
  yield* Effect.addFinalizer(() => Effect.sync(() => show("")));
  show(first);
  return show;
});
