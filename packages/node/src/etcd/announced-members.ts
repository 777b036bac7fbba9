/** etcd's membership for peers. This announces and withdraws members in the log; their peers add and remove the nodes. */
import type { ClusterStatus, RemoteCluster } from "@synod/client";
import { sectionOf, type SectionClient } from "@synod/client/internal";
import { membersOf } from "@synod/client/internal/prompt";
import type { Membership, MemberView, SeenMember } from "@synod/etcd";
import { etcdError } from "@synod/etcd/internal";
import { peerNames, type AnnouncedMember, type OfCluster } from "@synod/node-state/internal";
import type { PeerOfNode } from "../data-folder/peer-state.ts";
import { recently } from "./seen-nodes.ts";

/** As in etcd, a learner must have this part of the log before it is promoted. */
const readyPart = 0.9;
/** As long as etcd tries, in milliseconds. */
const changing = { deadlineMs: 7000 };

export class AnnouncedMembers implements Membership {
  readonly #cluster: RemoteCluster;
  readonly #log: SectionClient<typeof peerNames>;
  readonly #ofCluster: OfCluster;
  readonly #ownId: number;
  readonly #status: (isFresh?: boolean) => Promise<ClusterStatus>;
  readonly #storeAddresses: () => Promise<void>;
  readonly #maxLearners: number;
  #known: readonly AnnouncedMember[];
  /** The number of reads of the log that have begun, and which of them has returned `#known`. */
  #reads = 0;
  #knownRead = 0;

  constructor(
    cluster: RemoteCluster,
    { cluster: name, first, id }: NonNullable<PeerOfNode["announced"]>,
    status: (isFresh?: boolean) => Promise<ClusterStatus>,
    storeAddresses: () => Promise<void>,
    maxLearners = 1,
  ) {
    this.#cluster = cluster;
    this.#log = sectionOf(cluster, peerNames);
    this.#ofCluster = { cluster: name, first };
    this.#ownId = id;
    this.#status = status;
    this.#storeAddresses = storeAddresses;
    this.#maxLearners = maxLearners;
    this.#known = first;
  }

  /** @param isFresh false to accept recent reports, and to read the log only if a node runs that is not known yet */
  async members(isFresh: boolean): Promise<readonly SeenMember[]> {
    const { roles } = await this.#status(isFresh);
    const voters = membersOf(roles) ?? [];
    const highest = Math.max(...this.#known.flatMap(({ nodes }) => nodes));
    const announced = isFresh || roles.some(({ node }) => node > highest) ? await this.#read() : this.#known;
    return announced.map(({ id, name, peerUrls, clientUrls, needsPromotion, nodes }) => {
      const voter = nodes.find((node) => voters.includes(node));
      const isLearner = needsPromotion && voter === undefined;
      return { key: String(id), node: voter ?? nodes.at(-1) ?? 0, name, peerUrls, clientUrls, isLearner };
    });
  }

  async add(peerUrls: readonly string[], needsPromotion: boolean): Promise<string> {
    const learners = await this.#learners();
    const isAgain = learners.some((each) => each.peerUrls.some((url) => peerUrls.includes(url)));
    if (needsPromotion && !isAgain && learners.length >= this.#maxLearners) throw etcdError("tooManyLearners");
    const id = await this.#log.announce({ ...this.#ofCluster, peerUrls, needsPromotion }, changing);
    if (id === "taken") throw etcdError("peerUrlsExist");
    // Other nodes may have announced learners meanwhile. The first ones stay.
    const earlier = needsPromotion ? (await this.#learners()).filter(({ key }) => Number(key) < id) : undefined;
    if (earlier !== undefined && earlier.length >= this.#maxLearners) {
      await this.#log.withdraw({ ...this.#ofCluster, id }, changing).catch(unknownOutcome);
      throw etcdError("tooManyLearners");
    }
    await this.#storeAddresses();
    return String(id);
  }

  async update({ key }: MemberView, peerUrls: readonly string[]): Promise<void> {
    const result = await this.#log.update({ ...this.#ofCluster, id: Number(key), peerUrls }, changing);
    if (result !== "done") throw etcdError(result === "taken" ? "peerUrlsExist" : "memberNotFound");
    await this.#storeAddresses();
  }

  async promote({ key, node }: MemberView): Promise<void> {
    const { roles } = await this.#status();
    const slotOf = (field: string, among: typeof roles): number =>
      Math.max(0, ...among.map(({ report }) => Number(report?.status[field] ?? 0)));
    const own = roles.filter((role) => role.node === node);
    const applied = slotOf("delivered", own);
    if (applied === 0 || applied < readyPart * slotOf("commitPoint", roles)) throw etcdError("learnerNotReady");
    await this.#cluster.add(node, changing);
    // A removal at the same time may have found no node to remove yet.
    const announced = await this.#log.announced(this.#ofCluster, changing).catch(unknownOutcome);
    if (announced.some(({ id }) => id === Number(key))) return;
    await this.#cluster.remove(node, changing).catch(unknownOutcome);
    throw etcdError("memberNotFound");
  }

  async remove({ key, node }: MemberView): Promise<void> {
    const { roles } = await this.#status();
    const voters = membersOf(roles) ?? [];
    const remaining = voters.filter((each) => each !== node);
    const running = remaining.filter((each) => roles.some((role) => role.node === each && role.running));
    if (2 * running.length <= remaining.length) throw etcdError("notEnoughStarted");
    const member = { ...this.#ofCluster, id: Number(key) };
    const newest = this.#known.find(({ id }) => id === member.id)?.nodes.at(-1);
    const isVoter = voters.includes(node);
    // This comes first, because the leader may still refuse it. If only the withdrawal fails, the member heals and votes again.
    if (isVoter) {
      await this.#log.update({ ...member, needsPromotion: false }, changing);
      await this.#cluster.remove(node, changing);
    }
    const result = await this.#log.withdraw(member, changing).catch(isVoter ? unknownOutcome : undefined);
    if (result !== "done") throw etcdError(result === "last" ? "notEnoughStarted" : "memberNotFound");
    // The member may be joining or healing, and the caller may stop it as soon as it has the answer.
    if (newest !== undefined && !voters.includes(newest)) {
      await this.#cluster.remove(newest, changing).catch(unknownOutcome);
    }
    // A member that has removed itself closes its connections soon, so it must answer at once.
    if (member.id !== this.#ownId) await this.#storeAddresses();
  }

  /** Different nodes may answer, so a later read may overtake this one. */
  async #read(): Promise<readonly AnnouncedMember[]> {
    const read = (this.#reads += 1);
    const announced = await recently((options) => this.#log.announced(this.#ofCluster, options));
    if (announced !== undefined && read > this.#knownRead) {
      this.#known = announced;
      this.#knownRead = read;
    }
    return announced ?? this.#known;
  }

  async #learners(): Promise<readonly SeenMember[]> {
    return (await this.members(true)).filter(({ isLearner }) => isLearner);
  }
}

/** For a step that fails after an earlier one may have taken effect. Other errors tell the caller that nothing has changed. */
function unknownOutcome(): never {
  throw etcdError("timeout");
}
