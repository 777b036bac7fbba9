/** The version of Synod that this process runs. */
import { readManifestOf } from "@synod/storage/internal";

let release: string | undefined;

/** "bundled" if the nearest package.json is not Synod's, as in a bundle of a user's service. */
export function ownRelease(): string {
  if (release !== undefined) return release;
  try {
    const { name, version } = JSON.parse(readManifestOf(import.meta.url) ?? "");
    return (release = name === "synod" || name === "@synod/node" ? String(version) : "bundled");
  } catch {
    // A bundle may have no package.json at all. The answer is not kept, because the error may also be one that passes.
    return "bundled";
  }
}
