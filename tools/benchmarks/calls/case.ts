/** A row of the table of calls. */
import type { BullMq, EtcdClient, Synod } from "./contenders.ts";
import type { Cost } from "./meter.ts";

/** Measures the case with an input of size n. `name` is new each time, for its keys, queues and so on. */
export type Way<Clients> = (clients: Clients, n: number, name: string) => Promise<Cost | undefined>;

export interface Case {
  /** What one item is. */
  readonly title: string;
  readonly sizes: readonly number[];
  readonly library?: Way<Synod>;
  readonly effect?: Way<Synod>;
  /** Runs on Synod, and on etcd. */
  readonly etcd?: Way<EtcdClient>;
  readonly command?: Way<Synod & { readonly etcd: EtcdClient }>;
  readonly bullMq?: Way<BullMq>;
}
