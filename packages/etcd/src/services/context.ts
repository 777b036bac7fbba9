/** What all services use: the store with the permissions of each caller, and the state of the cluster. */
import type { Access } from "../auth/access.ts";
import { GuardedStore } from "../auth/guarded-store.ts";
import type { ResponseHeader } from "../messages/kv.ts";
import type { Draft } from "../protobuf/message.ts";
import type { Call } from "../server/method.ts";
import type { Store } from "../store.ts";
import { Feed } from "../watch/feed.ts";
import { asked, optionsOf } from "../server/asking.ts";
import { Leader } from "./leader.ts";
import { Term } from "./term.ts";

export interface MemberView {
  readonly id: bigint;
  readonly node: number;
  readonly name: string;
  readonly peerUrls: readonly string[];
  readonly clientUrls: readonly string[];
  /** What identifies the member while its nodes change; by default its node. */
  readonly key?: string | undefined;
  /** Whether it copies the data, but has no vote yet. */
  readonly isLearner?: boolean | undefined;
}

export interface AlarmView {
  readonly memberId: bigint;
  readonly alarm: "NOSPACE" | "CORRUPT";
}

export interface ClusterView {
  /** 0n when there is no leader. */
  readonly leader: bigint;
  /** Grows with each new leader. */
  readonly term: number;
  /** The number of decided entries in the log, and the number that this node has applied. */
  readonly index: number;
  readonly appliedIndex: number;
  readonly storedBytes: number;
  /** Whether the member that answers is a learner. */
  readonly isLearner?: boolean;
  readonly alarms?: readonly AlarmView[];
  /** A role of the member that answers, if it has stopped after a failure, such as that of a disk. */
  readonly failedRole?: string | undefined;
  /** The members as this one knows them without asking others. The metrics probe these. */
  readonly members?: readonly MemberView[];
}

/** Changes the members and the leader. Members are identified by their node numbers. */
export interface Administration {
  add(node: number): Promise<unknown>;
  remove(node: number): Promise<unknown>;
  transferLeadership(node: number): Promise<unknown>;
}

/** Changes the members as etcd does: a member is added before it starts. Each method rejects with a GrpcError. */
export interface Membership {
  /** Resolves with the key of the new member. */
  add(peerUrls: readonly string[], isLearner: boolean): Promise<string>;
  update(member: MemberView, peerUrls: readonly string[]): Promise<void>;
  promote(member: MemberView): Promise<void>;
  remove(member: MemberView): Promise<void>;
}

/** The state of the cluster behind the store. */
export interface ClusterSource {
  readonly clusterId: bigint;
  /** The member that answers. */
  readonly memberId: bigint;
  /** If it is above a second, streams that require a leader wait longer for one. */
  readonly electionTimeoutMs?: number | undefined;
  view(): Promise<ClusterView>;
  /** The term of the view, if it can be found with less work. */
  term?(): Promise<number>;
  members?(): Promise<readonly MemberView[]>;
  /** Running nodes that are not members. */
  others?(): Promise<readonly MemberView[]>;
  /** Undefined when the members cannot change. */
  readonly administration?: Administration | undefined;
  /** Without it, only running nodes can be added. */
  readonly membership?: Membership | undefined;
}

export class Context {
  /** The store without restrictions, for the server's own calls. */
  readonly store: Store;
  readonly feed: Feed;
  readonly cluster: ClusterSource;
  readonly access: Access;
  readonly term = new Term(async () => this.cluster.term?.() ?? (await this.cluster.view()).term);
  readonly leader: Leader;
  /** The highest revision that this server has seen; 0 before the first. */
  knownRevision = 0;
  /** Most answers have the same header as the one before. */
  #header: Draft<typeof ResponseHeader> = {};
  /** The calls that wait for a lock or an election. Each fails with the reason of its abort. */
  readonly waiters = new Set<AbortController>();

  constructor(store: Store, cluster: ClusterSource, access: Access) {
    this.store = store;
    this.feed = new Feed(store);
    this.cluster = cluster;
    this.access = access;
    this.leader = new Leader(
      {
        read: (deadlineMs) => store.status({ deadlineMs }),
        isReported: async () => (await this.view()).leader !== 0n,
      },
      cluster.electionTimeoutMs,
    );
  }

  /** The store for a caller. It refuses what the caller may not do. */
  storeFor(call: Call): GuardedStore {
    return new GuardedStore(this.access, call);
  }

  /** The header of an answer. Some answers have no revision. */
  header(revision?: number): Draft<typeof ResponseHeader> {
    // A stream may last long. This renews the term for its next answers.
    void this.term.renew();
    if (revision !== undefined && revision > this.knownRevision) this.knownRevision = revision;
    const term = this.term.value;
    if (this.#header.revision === revision && this.#header.raft_term === term) return this.#header;
    const { clusterId, memberId } = this.cluster;
    return (this.#header = { cluster_id: clusterId, member_id: memberId, revision, raft_term: term });
  }

  /** The header of an answer for which the store was not read. */
  async headerNow(call: Call): Promise<Draft<typeof ResponseHeader>> {
    return this.header(await this.revision(call));
  }

  /** Includes every acknowledged write. */
  async revision(call: Call): Promise<number> {
    return (await asked(this.store.status(optionsOf(call)))).revision;
  }

  async members(): Promise<readonly MemberView[]> {
    return (await this.cluster.members?.()) ?? [];
  }

  async others(): Promise<readonly MemberView[]> {
    return (await this.cluster.others?.()) ?? [];
  }

  async view(): Promise<ClusterView> {
    const view = await this.cluster.view();
    this.term.learn(view.term);
    return { ...view, term: this.term.value };
  }
}
