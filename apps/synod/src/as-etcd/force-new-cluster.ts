/**
 * `--force-new-cluster`: recovers the cluster from this member's data. The flag is often left in a manifest, where it would
 * throw out the other members at each restart. So it works once, and again only after a start without it.
 */
import { planRecovery, writeNewCluster, type PeerConfig } from "@synod/node/internal";
import { errorMessage, isThere, nodeFiles, writeWholeFile } from "@synod/storage/internal";
import * as Effect from "effect/Effect";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { ProgramError } from "@synod/cli/failure";
import { showFindings, showKept } from "../recover/report.ts";

/** The file that says that the last start had the flag. */
const markerOf = (peer: PeerConfig): string => join(peer.data, "force-new-cluster");
const onDisk = <Result>(work: () => Result) => Effect.try({ try: work, catch: errorMessage });
const asFailureOfFlag = (failure: unknown) =>
  new ProgramError({ message: `--force-new-cluster: ${errorMessage(failure)}` });

export function wasForced(peer: PeerConfig): Effect.Effect<boolean, ProgramError> {
  return Effect.mapError(
    onDisk(() => isThere(markerOf(peer))),
    asFailureOfFlag,
  );
}

export const forceOnce = Effect.fnUntraced(
  function* (peer: PeerConfig, tell: (notice: string) => void) {
    const used = markerOf(peer);
    if (yield* onDisk(() => isThere(used)))
      return tell(
        "--force-new-cluster is ignored, because the last start had it too; to use it again, start once without it",
      );
    const names = yield* onDisk(() => nodeFiles().list(peer.data));
    if (names.some((name) => /^(node-\d+|former|recovery\.ready)$/.test(name))) {
      const { findings, backup, target, former } = yield* planRecovery({ peer });
      for (const line of showFindings(findings)) tell(line);
      const made = yield* writeNewCluster(backup, target, { former, mayReplaceRunning: true });
      for (const line of showKept(made)) tell(line);
      tell("this member is now the only one; add the others with `etcdctl member add`");
    } else tell("--force-new-cluster is ignored, because this member has no data");
    yield* onDisk(() => (nodeFiles().createFolder(peer.data), writeWholeFile(used, "")));
  },
  Effect.scoped,
  Effect.mapError(asFailureOfFlag),
);

/** Only for a peer that has started. After a refused start, the next restart with the old manifest would lose writes. */
export function allowForcingAgain(peer: PeerConfig): Effect.Effect<void, ProgramError> {
  return Effect.mapError(
    onDisk(() => {
      if (!isThere(markerOf(peer))) return;
      rmSync(markerOf(peer));
      nodeFiles().syncFolder(peer.data);
    }),
    asFailureOfFlag,
  );
}
