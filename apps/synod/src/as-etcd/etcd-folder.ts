/**
 * Recognises the data of etcd. Synod does not take it over by itself: the database of a member that crashed or lagged lacks
 * acknowledged writes, and only the operator knows which member has all of them.
 */
import type { PeerConfig } from "@synod/node/internal";
import { isThere } from "@synod/storage/internal";
import { showPlace } from "@synod/transports/internal/network";
import { join } from "node:path";

/** The steps that import the data; undefined if the folder has no data of etcd. */
export function importAdvice({ data, listen, tls }: PeerConfig): string | undefined {
  const member = join(data, "member");
  if (!isThere(member)) return undefined;
  let moved = join(data, "etcd-member");
  for (let count = 2; isThere(moved); count++) moved = join(data, `etcd-member-${count}`);
  const endpoint = showPlace({ ...listen, host: listen.host === "::" ? "127.0.0.1" : listen.host });
  const keys =
    typeof tls === "object" && "key" in tls
      ? ["--certificate", tls.certificate, "--key", tls.key, "--authority", tls.authority]
      : ["--tls", "plain"];
  return [
    `${data} has the data of etcd. Synod has not changed it, and does not start without it. To import it:`,
    "1. Stop the clients, and then all members of etcd with SIGTERM. If etcd has crashed, start and stop it once more, because its newest writes are only in its log.",
    "2. On each member, set the data aside:",
    command("mv", member, moved),
    "3. Start Synod on each member. All of them must be in --initial-cluster, with --initial-cluster-state new.",
    "4. On the member that was etcd's leader, import the keys, leases, users and roles, with their revisions:",
    command("synod", "import", "--from-etcd", join(moved, "snap", "db"), "--endpoints", endpoint, ...keys),
    "5. Start the clients.",
  ].join("\n");
}

function command(...words: readonly string[]): string {
  const quoted = words.map((word) =>
    /^[\w./:=@-]+$/.test(word) ? word : `'${word.replaceAll("'", String.raw`'\''`)}'`,
  );
  return `     ${quoted.join(" ")}`;
}
