/** The functions of `node:path` that logs need. Their paths consist of names and slashes. */
export const sep = "/";

export function join(...parts: readonly string[]): string {
  return parts
    .filter((part) => part !== "")
    .join(sep)
    .replace(/\/+/g, sep);
}

export const resolve = join;

export function basename(path: string): string {
  return path.slice(path.lastIndexOf(sep) + 1);
}

export function dirname(path: string): string {
  const end = path.lastIndexOf(sep);
  return end < 0 ? "." : path.slice(0, Math.max(end, 1));
}
