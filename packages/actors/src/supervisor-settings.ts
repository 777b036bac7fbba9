/** What a supervisor runs, and to whom it reports. */
import type { Limits } from "./member-facts.ts";
import type { DefinitionsModule, MachineModule, NoticeEvent } from "./control.ts";
import type { Placement } from "./placement.ts";
import type { Plan } from "./protocols/hosted.ts";
import type { ClusterFolder } from "./child.ts";
import type { SigningSettings } from "./signing.ts";
import type { SeparateThread } from "./worker-handle.ts";
import type { PathOptions } from "./wiring.ts";

export interface SupervisorSettings {
  readonly plan: Plan;
  readonly placement: Placement;
  readonly paths?: PathOptions;
  readonly machine: MachineModule;
  /** The machines that run beside the store. */
  readonly machines?: readonly DefinitionsModule[] | undefined;
  /** How long a command or query of a machine may run. */
  readonly callLimitMs?: number | undefined;
  /** The keys, and where signatures are computed; for protocols with signatures. */
  readonly signing?: SigningSettings | undefined;
  /**
   * The folder of the cluster with the logs of its roles; a missing log counts as lost. Undefined to keep everything in
   * memory.
   */
  readonly folder: ClusterFolder | undefined;
  /** A learner takes a snapshot after it has applied values with this many bytes. */
  readonly snapshotBytes: number;
  /** The size of a log segment in bytes. */
  readonly segmentBytes: number;
  /** The quota of the store that the nodes wish; by default, they leave it as it is. */
  readonly quota?: Limits | undefined;
  /** Receives events, each with a sentence for operators and its kind. */
  readonly onNotice: (notice: string, event: NoticeEvent) => void;
  /** Requires the placement "node". */
  readonly separate?: SeparateThread | undefined;
  /** Called when a removed node has ended for good. */
  readonly onRemoved?: (node: number) => void;
  /** Called when a role has lost its promises. */
  readonly onLost?: (why: string) => void;
  /** Called when a thread has ended too often and stays down. */
  readonly onGivenUp?: (why: string) => void;
}
