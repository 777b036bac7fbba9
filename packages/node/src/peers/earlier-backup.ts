/** Peers that have all lost their folders look like new ones. Only their backup shows that the cluster had data. */
import { errorMessage } from "@synod/storage/internal";
import { archivesIn } from "../backup/continuous/open.ts";
import type { PeerConfig } from "../config/node-config.ts";

/** Why the peer must not form this new cluster; undefined if it may. The other founders may have begun it, and its backup. */
export async function whyNotToForm(cluster: string, { backup, data }: PeerConfig): Promise<string | undefined> {
  if (backup === undefined) return undefined;
  const [listed] = await Promise.allSettled([archivesIn(backup)]);
  if (listed.status === "rejected")
    return `a new cluster begins only when it sees that its target has no earlier backup: ${errorMessage(listed.reason)}`;
  const names = listed.value.map((archive) => archive.cluster);
  if (names.length === 0 || names.includes(cluster)) return undefined;
  return (
    `all peers are empty, but ${backup.target} has a backup; stop the peers, and run \`synod backup restore --backup ${backup.target} --data ${data}\` on one of them; ` +
    "for a new cluster without that data, name another target, such as a folder below this one"
  );
}
