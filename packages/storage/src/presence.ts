/**
 * Checks whether a file exists. Node's `existsSync` returns false for every error, even if the file may not be read or
 * the disk fails. A node that believes this would start with an empty log and break its promises.
 */
import { readFileSync, statSync } from "node:fs";
import { errorCode } from "./error.ts";

/** @throws the error of the operating system when it cannot tell */
export function isThere(path: string | URL): boolean {
  return ifThere(() => statSync(path)) !== undefined;
}

/**
 * The text of a file; undefined when the file does not exist. @throws the system's error when the file cannot be read
 */
export function readIfThere(path: string): string | undefined {
  return ifThere(() => readFileSync(path, "utf8"));
}

/** The text of the nearest package.json above a module. Node's `findPackageJSON` cannot look into the archives of Yarn. */
export function readManifestOf(module: string | URL): string | undefined {
  const file = new URL("package.json", module);
  const text = ifThere(() => readFileSync(file, "utf8"));
  const above = new URL("../package.json", file);
  return text ?? (above.href === file.href ? undefined : readManifestOf(above));
}

/** Calls `read`, and returns undefined when the file does not exist. */
export function ifThere<Result>(read: () => Result): Result | undefined {
  try {
    return read();
  } catch (cause) {
    if (errorCode(cause) === "ENOENT") return undefined;
    throw cause;
  }
}
