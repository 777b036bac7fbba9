/** The cluster that the console shows: one whose nodes run elsewhere, or that of `synod up`. */
import type { ConnectOptions, RemoteCluster } from "@synod/client";
import { diagnose } from "../doctor/diagnose.ts";
import { examine } from "../doctor/examine.ts";
import type { Problem } from "../doctor/findings.ts";

export interface Source {
  readonly cluster: Pick<
    RemoteCluster,
    "client" | "clientOf" | "inspect" | "machineClient" | "queue" | "status" | "workflow"
  >;
  readonly name: string;
  readonly mayWrite: boolean;
  /** Only nodes that run elsewhere have these. */
  readonly addressOf?: (node: number) => string | undefined;
  readonly problems?: () => Promise<readonly Problem[]>;
}

export function remoteSource(cluster: RemoteCluster, settings: ConnectOptions): Source {
  return {
    cluster,
    name: settings.endpoints.join(", "),
    mayWrite: cluster.mayWrite,
    addressOf: (node) => cluster.nodes.get(node),
    problems: async () => diagnose(await examine(cluster, settings)).problems,
  };
}
