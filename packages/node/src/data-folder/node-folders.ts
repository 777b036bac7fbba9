/** Finds the folders of nodes in a data folder, and reads what they say about their cluster. */
import { mayPass } from "@synod/actors/internal";
import { attempt, readMarker, type Marker } from "@synod/cluster/internal";
import { readRevokedKeys, type RevokedKey } from "@synod/node-state/internal";
import { ChangingFile, isThere, nodeFiles, readIfThere } from "@synod/storage/internal";
import { readPlace } from "@synod/transports/internal/network";
import * as Effect from "effect/Effect";
import { join } from "node:path";
import { readGeneration } from "../network/generation.ts";
import { revokedFile } from "../network/revoked-file.ts";
import { readJson } from "./peer-state.ts";

export interface NodeFolder {
  readonly path: string;
  readonly marker: Marker;
  readonly node: number;
  readonly generation: number;
  /** Whether the node has heard of a later generation. */
  readonly isReplaced: boolean;
  /** The addresses of the nodes that it has known, also in earlier generations. */
  readonly addresses: readonly string[];
  readonly revoked: readonly RevokedKey[];
}

/** The data folder itself, or those of a peer's present and previous node. */
export function nodeFoldersIn(data: string): readonly string[] {
  if (isThere(join(data, "cluster.json"))) return [data];
  const inner = nodeFiles()
    .list(data)
    .filter((name) => /^(node-\d+|former)$/.test(name));
  return inner.map((name) => join(data, name)).filter((path) => isThere(join(path, "cluster.json")));
}

/** False for a folder as `synod init` or a recovery wrote it. */
export function hasStarted(folder: string, node: number): boolean {
  return isThere(new ChangingFile(join(folder, `node-${node}`, "starts")).path);
}

/** Undefined unless it is the complete folder of a single node. */
export const readNodeFolder = Effect.fnUntraced(function* (path: string) {
  const marker = yield* readMarker(path);
  const node = marker?.node;
  if (marker === undefined || node === undefined || marker.unfinished === true) return undefined;
  return yield* attempt(path, (): NodeFolder => {
    const { generation = 0, former = [], isReplaced = false } = readGeneration(path) ?? {};
    const places = Object.values<unknown>(Object(readJson(new ChangingFile(join(path, "places")).read())));
    // Only the first addresses are called, and the nodes with the highest numbers are the most likely to run.
    const addresses = [...places.toReversed(), ...former].filter((each) => readPlace(each) !== undefined).map(String);
    const revoked = readRevokedKeys(readJson(readIfThere(join(path, revokedFile))));
    return { path, marker, node, generation: generation === "open" ? 0 : generation, isReplaced, addresses, revoked };
  });
});

/** The node folders in a data folder. A damaged one is left out, but not one that a later attempt may read. */
export const readNodeFoldersIn = Effect.fnUntraced(function* (data: string) {
  const paths = yield* attempt(data, () => nodeFoldersIn(data));
  const found = yield* Effect.forEach(paths, (path) =>
    Effect.catch(readNodeFolder(path), (failure) => (mayPass(failure) ? Effect.fail(failure) : Effect.undefined)),
  );
  return found.filter((each): each is NodeFolder => each !== undefined);
});
