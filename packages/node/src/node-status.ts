/** What a node answers when a client or another node asks how it is. */
import type { ExecutorReport } from "@synod/actors/internal";
import type { RoleState } from "@synod/cluster";
import type { BackupStatus } from "./backup/continuous/writer.ts";

export interface NodeStatus {
  readonly cluster: string;
  readonly node: number;
  readonly roles: readonly RoleState[];
  /** The address for clients of etcd, such as "http://10.0.0.1:2379". */
  readonly etcd?: string | undefined;
  /** The version of Synod, or "bundled". */
  readonly release: string;
  readonly isPeer?: boolean | undefined;
  /** How many members must work, if the members are fixed or the setting `quorums` replaces the majority. */
  readonly quorum?: number | undefined;
  /** When its certificate and the authority that signed it expire, in milliseconds since 1970; only with TLS. */
  readonly certificateEndsMs?: number | undefined;
  readonly authorityEndsMs?: number | undefined;
  /** Undefined if the node has no continuous backup. */
  readonly backup?: BackupStatus | undefined;
  /** Its machines, queues and workflows; only with `multi` and `cheap`. */
  readonly executor?: ExecutorReport | undefined;
}
