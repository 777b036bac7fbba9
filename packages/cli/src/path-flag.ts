/** Flags and arguments that name a file or folder, so that the shell can complete them. */
import * as Effect from "effect/Effect";
import * as Flag from "effect/cli/Flag";
import * as Param from "effect/cli/Param";
import * as Primitive from "effect/cli/Primitive";

/** The kind of path that the shell offers. */
export type PathKind = "file" | "directory";

/** A path exactly as typed. `Flag.File` would make it absolute, and report errors less clearly than the commands do. */
function typedPath(kind: PathKind): Primitive.Primitive<string> {
  return Object.assign(Primitive.Path(kind), { parse: (typed: string) => Effect.succeed(typed) });
}

function anyPathFlag(name: string, kind: PathKind): Flag.Flag<string> {
  return Param.makeSingle({ kind: "flag", name, primitiveType: typedPath(kind) });
}

/** Refuses an empty path, which an unset variable of a shell gives, because it would mean the working directory. */
export function pathFlag(name: string, kind: PathKind): Flag.Flag<string> {
  return anyPathFlag(name, kind).pipe(
    Flag.filter(
      (path) => path !== "",
      () => `the name of a ${kind === "file" ? "file" : "folder"}`,
    ),
  );
}

/** A flag for a path if `metavar` is FILE or FOLDER, and for text otherwise. It may be empty, as a setting may. */
export function namedFlag(name: string, metavar: string): Flag.Flag<string> {
  const kind = kinds.get(metavar);
  return (kind === undefined ? Flag.String(name) : anyPathFlag(name, kind)).pipe(Flag.withMetavar(metavar));
}

const kinds: ReadonlyMap<string, PathKind> = new Map([
  ["FILE", "file"],
  ["FOLDER", "directory"],
]);

export function pathArgument(name: string, kind: PathKind): Param.Param<"argument", string> {
  return Param.makeSingle({ kind: "argument", name, primitiveType: typedPath(kind) });
}
