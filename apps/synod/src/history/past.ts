/** Reads the past of a running cluster: the changes that it still has, and the times of its revisions. */
import { CommandRefused } from "@synod/calls/internal";
import type { KeyValueClient, RemoteCluster } from "@synod/client";
import { sectionOf } from "@synod/client/internal";
import { revisionTimes, type TimeMark } from "@synod/node-state/internal";
import type { KeyRange, RevisionChanges } from "@synod/store";

/** Each call may take this long, so that an election on a busy cluster does not end a command. */
export const patiently = { deadlineMs: 20_000 } as const;

/** The times of revisions, or the reason why the cluster records none. */
export async function marksOf(cluster: Pick<RemoteCluster, "machineClient">): Promise<readonly TimeMark[] | string> {
  try {
    return await sectionOf(cluster, revisionTimes).marks(undefined);
  } catch (failure) {
    if (!(failure instanceof CommandRefused)) throw failure;
    return "the cluster records no times: they need the protocol multi or cheap";
  }
}

interface AskedChanges extends KeyRange {
  readonly from: number;
  readonly previous?: boolean;
  readonly only?: "delete";
}

/** The changes from a revision up to the present one. The last item has the present revision, and no changes. */
export async function* changesUntilNow(client: KeyValueClient, asked: AskedChanges): AsyncGenerator<RevisionChanges> {
  // A watch has no deadline of its own, and would wait for as long as the cluster has no majority.
  const silence = new AbortController();
  const timer = setTimeout(() => silence.abort(), patiently.deadlineMs);
  try {
    const changes = client.changes({ ...asked, signal: silence.signal });
    changes.requestProgress();
    for await (const revision of changes) {
      timer.refresh();
      yield revision;
      if (revision.changes.length === 0) return;
    }
    throw new Error(`the cluster has not answered within ${patiently.deadlineMs} ms; see synod doctor`);
  } finally {
    clearTimeout(timer);
  }
}
