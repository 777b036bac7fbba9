/**
 * The options for a new cluster.
 */
import type { Hosts } from "./places.ts";

export interface InitOptions {
  /** The folder in which the others are created. It is created if necessary. */
  readonly dir: string;
  /** By default, the number of hosts or, without hosts, as many as the protocol needs to tolerate one failure. */
  readonly nodes?: number | undefined;
  readonly hosts?: Hosts;
  readonly protocol?: string | undefined;
  readonly quorums?: Readonly<Record<string, number>> | undefined;
  /** The files of modules whose exported machines run beside the store. */
  readonly machines?: readonly string[] | undefined;
  /** The file of the module with the state machine, and its factory function; the key-value store by default. */
  readonly machine?: { readonly module: string; readonly factory: string } | undefined;
  /** The data folder of a cluster that ran in one process. Its nodes continue in the new folders. */
  readonly from?: string | undefined;
  /** A backup that `synod snapshot` has written. The cluster begins with its state. */
  readonly snapshot?: string | undefined;
}
