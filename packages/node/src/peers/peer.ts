/** Runs a peer: asks the other peers, lets `PeerRole` decide, and carries out its step, round after round. */
import type { NoticeEvent } from "@synod/actors/internal";
import { guardedLogger, isDiskError, lacksFiles, toStderr } from "@synod/actors/internal";
import { ConfigurationError } from "@synod/calls/internal";
import { sectionOf } from "@synod/client/internal";
import { inProgramOnly } from "@synod/machines/internal";
import { peerNames, type AnnouncedMember } from "@synod/node-state/internal";
import { PeerRole, startOf, type Founder, type PeerStep, type Round } from "@synod/protocol/internal";
import { errorMessage, isThere, StorageError } from "@synod/storage/internal";
import { showPlace, type Place, type TlsKeys } from "@synod/transports/internal/network";
import { randomUUID } from "node:crypto";
import { performance } from "node:perf_hooks";
import type { PeerConfig } from "../config/node-config.ts";
import { KeysError } from "../keys.ts";
import { hasJoined } from "../observe/readiness.ts";
import { pause } from "../pause.ts";
import { endCalls } from "../data-folder/former-nodes.ts";
import { Announcements } from "./announcements.ts";
import { keepCalling } from "./calls.ts";
import { whyNotToForm } from "./earlier-backup.ts";
import { beginOrGiveWay } from "./first-start.ts";
import { isReplaced, runningLater, workingEarlier } from "./generations.ts";
import { isMissedAt, whyMissed } from "./old-cluster.ts";
import { localPlaceOf, needsSize, ownPlaceOf, sizeOf, type OwnPlace } from "./own-place.ts";
import { PeerFolder } from "./peer-folder.ts";
import { PeerHost, type PeerOptions } from "./peer-host.ts";
import { PeerKeys } from "./peer-keys.ts";
import { PeerLock } from "./peer-lock.ts";
import { viewOf, withCluster } from "./peer-node.ts";
import {
  callerOf,
  clusterOf,
  lineageOf,
  type Caller,
  type PeerAnswer,
  type PeerOfNode,
} from "../data-folder/peer-state.ts";
import { askAll, showAsked, type Asked } from "./questions.ts";

interface Claimed {
  readonly cluster: string;
  readonly node: number;
  /** Among the announced members. */
  readonly id: number | undefined;
}

/** The shortest pause between two rounds. */
const minPauseMs = 100;
/** A peer that has waited for long asks less often, up to this pause. */
const maxPauseMs = 1000;
/** The pause of a peer that waits for nothing and misses no member. */
const restMs = 10_000;
/** A reason to wait is logged when it has lasted this long. */
const tellAfterMs = 2000;
/** While it lasts, it is logged again at this interval. */
const tellAgainMs = 60_000;
/** How long a peer waits after its start for the calls of a cluster that lists it. These come sooner. */
const callsMs = 3500;

export class Peer implements AsyncDisposable {
  readonly #config: PeerConfig;
  readonly #options: PeerOptions;
  readonly #folder: PeerFolder;
  readonly #keys: PeerKeys;
  readonly #host: PeerHost;
  readonly #role: PeerRole;
  readonly #announcements: Announcements | undefined;
  readonly #startMs = performance.now();
  /** Whether an announced member did not answer in the last round, or was not asked yet. */
  #missesMember = false;
  /** The addresses to call between the rounds: all, if no peer of the cluster answered at one of them in the last round. */
  #toCall: readonly Place[] = [];
  /** The address of a member that has called this peer while its folder was empty. */
  #calledFrom: string | undefined;
  /** The address of a peer that has called since the last round, and belongs to an earlier generation that works. */
  #workingCallerAt: string | undefined;
  /** The address of a member of another cluster that has called since the last round, and takes this peer for a member. */
  #missingCallerAt: string | undefined;
  readonly #instance = randomUUID();
  readonly #stopping = new AbortController();
  /** Aborts with the reason when the peer ends, or its node gives up. */
  readonly #over = new AbortController();
  /** Why the keys could not be read last time. It is logged only once. */
  #keysFault: string | undefined;
  /** Ends the present pause. */
  #woken = new AbortController();
  #own: OwnPlace | undefined;
  /** A number that no node has used yet. If a failing disk took a new one in each round, the cluster would run out of them. */
  #claimed: Claimed | undefined;
  #waiting: { readonly reason: string; readonly since: number; tellAt: number } | undefined;
  #ended: Promise<void> = Promise.resolve();

  private constructor(config: PeerConfig, options: PeerOptions) {
    this.#config = config;
    this.#options = options;
    this.#folder = new PeerFolder(config.data);
    this.#keys = new PeerKeys(config);
    this.#role = new PeerRole({ mayFound: options.mayFound ?? true, isAnnounced: options.announced !== undefined });
    this.#announcements = options.announced && new Announcements(options.announced, this.#folder);
    this.#host = new PeerHost({
      ...{ config, options, folder: this.#folder, keys: this.#keys, answer: this.#answer },
      whyNotReady: () => this.#waiting?.reason ?? "it is starting",
      about: (founders, node) => this.#about(founders, node),
      onGivenUp: (message) => {
        this.#over.abort(new ConfigurationError({ message }));
        options.onGivenUp?.(message);
      },
      onNotice: (notice, event) => this.#hear(notice, event),
      onLost: () => {
        this.#announcements?.lose();
        this.#woken.abort();
      },
    });
  }

  /** Resolves when the peer answers other peers. Rejects with a ConfigurationError or a StorageError. */
  static async start(config: PeerConfig, options: PeerOptions = {}): Promise<Peer> {
    await inProgramOnly();
    const lock = new PeerLock(config.data);
    try {
      const peer = new Peer(config, options);
      await peer.#host.listen();
      peer.#ended = peer.#run(lock).finally(() => lock.release());
      return peer;
    } catch (cause) {
      lock.release();
      if (cause instanceof StorageError || cause instanceof ConfigurationError) throw cause;
      throw new ConfigurationError({ message: errorMessage(cause), cause });
    }
  }

  /** The number of its node; 0 while it has none. */
  get node(): number {
    return this.#host.node?.config.node ?? 0;
  }

  /**
   * What a client needs. Rejects if the peer ends first. It resolves only when its node is a member and serves its clients of etcd, because
   * a rollout stops the next instance of a service as soon as this one serves.
   */
  async connection(): Promise<{ readonly endpoints: readonly string[]; readonly tls: TlsKeys | "plain" }> {
    for (;;) {
      const seen = await this.#host.node?.parts.observer.look();
      if (seen !== undefined && hasJoined(seen) && seen.awaitsEtcd !== true) break;
      await pause(minPauseMs, this.#over.signal);
      this.#over.signal.throwIfAborted();
    }
    const places = [...(this.#own ? [this.#own.address] : []), ...this.#config.peers];
    return { endpoints: [...new Set(places.map(showPlace))], tls: this.#keys.keys ?? "plain" };
  }

  close(): Promise<void> {
    this.#stopping.abort();
    this.#woken.abort();
    return this.#ended;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #run(lock: PeerLock): Promise<void> {
    const { signal } = this.#stopping;
    const stopWatching = this.#keys.watch(() => this.#woken.abort());
    const stopCalling = keepCalling(
      () => this.#toCall,
      (place) => this.#ask([place]),
    );
    try {
      while (!signal.aborted) {
        this.#woken = new AbortController();
        const waitedMs = this.#note(
          await this.#round(lock).catch((failure) => reasonToWait(failure, this.#config.data)),
        );
        const pauseMs =
          waitedMs === undefined ? (this.#missesMember ? maxPauseMs : restMs) : Math.min(maxPauseMs, waitedMs / 10);
        await pause(minPauseMs, signal);
        await pause(pauseMs, this.#woken.signal);
      }
      this.#over.abort(new ConfigurationError({ message: "the peer was closed before it became a member" }));
    } catch (failure) {
      this.#over.abort(failure);
      const { onGivenUp } = this.#options;
      const why = errorMessage(failure);
      if (onGivenUp !== undefined) onGivenUp(why);
      else this.#tell(`${why}; this peer has stopped: restart the process`, "threadEnded");
    } finally {
      stopWatching();
      stopCalling();
      await this.#host.releasePort();
      this.#host.markCopy();
    }
  }

  /** Returns why the peer is not settled; undefined if it is. */
  async #round(lock: PeerLock): Promise<string | undefined> {
    if (this.#host.mustListen) await this.#host.listen();
    this.#host.markCopy();
    // A folder that is gone may only have been moved. A new one would be in its way, and the next start would find no data.
    if (!isThere(this.#config.data)) return whyGone(this.#config.data);
    lock.renew();
    this.#refreshKeys();
    this.#folder.finishSetAside();
    this.#own ??= this.#config.advertise && ownPlaceOf(this.#config, this.#folder.record, this.#instance);
    const listed = this.#listed;
    const asked = await this.#ask(listed);
    const ownCluster = clusterOf(this.#folder.record.founders ?? []);
    const isMissing = ({ answer }: Asked) =>
      typeof answer === "string" || clusterOf(answer.founders ?? []) !== ownCluster;
    this.#toCall = this.#host.node !== undefined && asked.some(isMissing) ? listed : [];
    if (this.#host.node === undefined)
      this.#own = ownPlaceOf(this.#config, this.#folder.record, this.#instance, asked, this.#host.isLost);
    if (this.#own === undefined) return `it has not found itself among the peers: ${asked.map(showAsked).join("; ")}`;
    const answered = asked.flatMap(({ answer, place }) =>
      typeof answer === "string" || answer.name === "" ? [] : [{ ...answer, place }],
    );
    const answers = [...new Map(answered.map((each) => [each.instance, each])).values()];
    const others = answers.filter((each) => each.instance !== this.#instance);
    const obstacle =
      (await this.#giveWayToOldCluster()) ??
      (await this.#followRecovery(asked, others, this.#own.name)) ??
      (await this.#startNode(this.#own, others));
    if (obstacle !== undefined) return obstacle;
    const { founders } = this.#folder.record;
    const running = others.filter((each) => each.view !== undefined);
    const own = await this.#state();
    const isAlone = own.view?.lacksLeader === false ? own.view.members.length === 1 : this.#folder.record.isAlone;
    if (isAlone !== this.#folder.record.isAlone) this.#folder.keep({ isAlone });
    const ofCluster = (cluster: readonly Founder[] = []) =>
      running.filter((each) => clusterOf(each.founders ?? []) === clusterOf(cluster));
    const addresses = Object.fromEntries(ofCluster(founders).map((each) => [each.node, each.address]));
    // A thread that has just ended gets them in the next round.
    if (this.#host.node !== undefined) await this.#host.node.parts.threads.locate(addresses);
    const doubt = own.founders === undefined ? this.#doubtAboutList(others) : undefined;
    if (doubt !== undefined) return doubt;
    const silent = asked.filter(({ answer }) => typeof answer === "string" || answer.name === "").map(showAsked);
    const placesOf = (cluster?: readonly Founder[]): readonly Place[] => ofCluster(cluster).map(({ place }) => place);
    const round: Round = { own, answers, silent, isLost: this.#host.isLost, nowMs: performance.now() };
    const isJoining = own.view?.members.includes(own.node ?? 0) === false;
    const places = [this.#routeTo(this.#own.address), ...placesOf(founders)];
    const names = isJoining && !this.#announcements ? await this.#names(placesOf(founders), founders ?? []) : undefined;
    const announced = own.view && (await this.#announced(places));
    if (announced instanceof StorageError) return `it cannot store the addresses of the members: ${announced.message}`;
    this.#missesMember = announced !== undefined && (silent.length > 0 || announced.length !== listed.length);
    const step = this.#role.step({ ...round, names, announced });
    return this.#carryOut(step, this.#own, step.kind === "claim" ? placesOf(step.founders) : places);
  }

  get #listed(): readonly Place[] {
    return this.#announcements?.places(this.#config.peers) ?? this.#config.peers;
  }

  /** A member that has moved may be the only one that knows its new address. */
  get #known(): readonly Place[] {
    return [...(this.#own ? [this.#own.address] : []), ...this.#listed];
  }

  /** The only member needs nobody to reach it. Its advertised address may be the published port of a container, which does not lead back. */
  #routeTo(place: Place): Place {
    const { advertise } = this.#config;
    const isOnly = this.#announcements !== undefined && this.#listed.length === 1;
    return isOnly && advertise && showPlace(advertise).toLowerCase() === showPlace(place).toLowerCase()
      ? localPlaceOf(this.#config)
      : place;
  }

  /** @param wakes whether the asked peers should begin a round, even if this one is settled */
  async #ask(places: readonly Place[], wakes = false): Promise<readonly Asked[]> {
    const { node } = this.#host;
    const announcements = this.#announcements;
    const isSettled = !wakes && node !== undefined && (this.#waiting === undefined || announcements !== undefined);
    const caller = node && callerOf(await this.#state());
    const questionFor = (place: Place) => ({
      isSettled,
      caller,
      ...(node && announcements?.toTell(place, this.#known)),
    });
    return askAll(places, this.#keys.keys, questionFor, node?.parts.revoked.keys, (place) => this.#routeTo(place));
  }

  /** Follows the rule of `old-cluster.ts`. Returns why the peer must not serve, if it must not. */
  async #giveWayToOldCluster(): Promise<string | undefined> {
    const callerAt = this.#missingCallerAt;
    this.#missingCallerAt = undefined;
    const isMissed =
      callerAt !== undefined && (await isMissedAt(callerAt, await this.#state(), (places) => this.#ask(places)));
    const missedAt = isMissed ? callerAt : this.#folder.record.missedAt;
    if (missedAt === undefined) return undefined;
    try {
      if (isMissed) this.#folder.keep({ missedAt });
    } finally {
      if (this.#host.node !== undefined) await this.#host.listen();
    }
    return whyMissed(missedAt);
  }

  /** Without TLS anybody can pose as a member. That must give no power over a member whose clients need credentials. */
  async #mayTrustCallers(): Promise<boolean> {
    if (this.#keys.keys !== undefined) return true;
    const seen = await this.#host.node?.parts.observer.look();
    return seen?.threads[0]?.network?.admitsStrangers === true;
  }

  /** Follows the rule of `generations.ts`. Returns why the peer must wait, if it must. */
  async #followRecovery(
    asked: readonly Asked[],
    others: readonly PeerAnswer[],
    name: string,
  ): Promise<string | undefined> {
    const { founders, node = 0 } = this.#folder.record;
    const { pendingFounder, generation } = this.#folder;
    const callerAt = this.#workingCallerAt;
    this.#workingCallerAt = undefined;
    if (founders === undefined) return undefined;
    const listedAt = workingEarlier(founders, others)?.address;
    // A folder that has not begun has no writes of its own, so its peer can join a cluster that it lists.
    const mustStop = pendingFounder === undefined ? this.#folder.isAlone : listedAt === undefined;
    const workedAt = generation?.workedAt ?? (mustStop ? (listedAt ?? callerAt) : undefined);
    if (workedAt !== undefined) {
      if (this.#host.node !== undefined) await this.#host.listen();
      if (generation?.workedAt === undefined) endCalls(this.#folder.folderOf(node), workedAt);
      return `the cluster from before the recovery or restore works at ${workedAt}, so this peer does not serve; to join that cluster, empty this peer's folder; to replace it, stop all its peers, and recover or restore again`;
    }
    if (pendingFounder !== undefined) {
      return beginOrGiveWay({
        ...{ folder: this.#folder, founder: pendingFounder, name, listed: asked, answers: others },
        mayBeCalled: this.#mayBeCalled,
        ask: (places) => this.#ask(places),
        tell: (notice) => this.#tell(notice, "members"),
      });
    }
    if (generation?.isReplaced !== true && !isReplaced(await this.#state(), others)) {
      const mayBeListed =
        this.#host.node === undefined && this.#mayBeCalled && runningLater(founders, others).length > 0;
      return mayBeListed ? "it waits for calls of a recovered cluster" : undefined;
    }
    await this.#host.listen();
    this.#announcements?.lose();
    this.#tell(
      `the cluster was recovered without this peer, which now joins it anew; its old data stays in ${this.#folder.setAside()}, and may have writes that the new cluster lacks`,
      "members",
    );
    return undefined;
  }

  /** Starts the node in the folder, unless it runs or is lost. Returns why the peer must wait, if it must. */
  async #startNode(own: OwnPlace, others: readonly PeerAnswer[]): Promise<string | undefined> {
    const kept = this.#host.node === undefined && !this.#host.isLost ? this.#folder.keptNode : undefined;
    if (kept === undefined) return undefined;
    // If members are announced, the list says nothing about their number.
    const start = startOf(kept, others, this.#announcements ? 1 : (sizeOf(this.#config) ?? 1));
    if (start.kind === "start") await this.#host.start(own, kept.founders, kept.node);
    if (start.kind === "lose") this.#host.lose(start.reason);
    return start.kind === "wait" ? start.reason : undefined;
  }

  /** Why the list of a peer without a cluster may lack the members of one; undefined if it cannot. */
  #doubtAboutList(others: readonly PeerAnswer[]): string | undefined {
    if (needsSize(this.#config)) return "its one name may not lead to all peers; set size to the number of peers";
    // The first of the announced members still lists only itself, and the size 1 is for the one peer that stays.
    const mayBeWiped = this.#announcements ? this.#listed.length === 1 : this.#config.size === 1 && others.length === 0;
    if (!mayBeWiped) return undefined;
    if (this.#announcements === undefined && this.#calledFrom !== undefined)
      return `its folder is empty, but the cluster at ${this.#calledFrom} lists it; start it with that cluster's --peers and --size; to begin anew, stop those peers, and restart this one`;
    return this.#mayBeCalled ? "it waits for calls of an earlier cluster" : undefined;
  }

  get #mayBeCalled(): boolean {
    return performance.now() < this.#startMs + callsMs;
  }

  async #carryOut(step: PeerStep, own: OwnPlace, places: readonly Place[]): Promise<string | undefined> {
    const { signal } = this.#stopping;
    switch (step.kind) {
      case "rest":
        this.#folder.dropFormer();
        return undefined;
      case "wait":
        return step.reason;
      case "retire":
        this.#host.lose("it is not a member any more");
        return "its node has stopped";
      case "found": {
        const obstacle = await whyNotToForm(clusterOf(step.founders), this.#config);
        if (obstacle !== undefined) return obstacle;
        await this.#host.create(own, step.founders, step.node);
        this.#tell(
          `the cluster ${clusterOf(step.founders)} was formed by ${step.founders.map(({ name }) => name).join(", ")}`,
          "members",
        );
        return "its node is starting";
      }
      case "claim": {
        const claimed = await this.#claim(step, own, places).catch(errorMessage);
        if (typeof claimed === "string") return `the cluster has not given it a number: ${claimed}`;
        this.#claimed = claimed;
        try {
          await this.#host.create(own, step.founders, claimed.node, claimed.id);
        } finally {
          if (this.#folder.record.node === claimed.node) this.#claimed = undefined;
        }
        return "its node is starting";
      }
      case "change": {
        const { add, remove } = step;
        const what =
          add === 0
            ? `node ${remove} ${this.#announcements ? "" : "is in no list of peers, and "}was removed`
            : remove === 0
              ? `node ${add} was added to the members`
              : `node ${add} has replaced node ${remove}`;
        const failure = await withCluster(this.#folder.record.founders ?? [], places, this.#keys.keys, (cluster) =>
          cluster.replace(remove, add, { signal }),
        ).then(() => undefined, errorMessage);
        if (add === remove) return "it is a learner, and votes after `etcdctl member promote`";
        if (failure === undefined) this.#tell(what, "members");
        return failure === undefined ? "the members have changed" : `the members have not changed yet: ${failure}`;
      }
    }
  }

  /** Resolves with a number for the next node, or with the reason why the cluster refuses one. */
  async #claim(
    { founders, view }: Extract<PeerStep, { kind: "claim" }>,
    own: OwnPlace,
    places: readonly Place[],
  ): Promise<Claimed | string> {
    const claim = { cluster: clusterOf(founders), name: own.name, members: view.members, highest: view.highest };
    if (this.#claimed?.cluster === claim.cluster && this.#claimed.node > view.highest) return this.#claimed;
    const { signal } = this.#stopping;
    const claimed = await withCluster(founders, places, this.#keys.keys, async (cluster) => {
      const client = sectionOf(cluster, peerNames);
      const announcements = this.#announcements;
      if (announcements === undefined) return { node: await client.claim(claim, { signal }), id: undefined };
      const { peerUrls } = announcements.settings;
      return client.claimAnnounced({ ...claim, ...announcements.ofCluster(founders), peerUrls }, { signal });
    });
    return typeof claimed === "string" ? claimed : { ...claimed, cluster: claim.cluster };
  }

  /** Undefined if the cluster does not answer. The role then says so. */
  #names(places: readonly Place[], founders: readonly Founder[]): Promise<ReadonlyMap<number, string> | undefined> {
    const { signal } = this.#stopping;
    return withCluster(founders, places, this.#keys.keys, (cluster) =>
      sectionOf(cluster, peerNames).names(clusterOf(founders), { signal }),
    ).catch(() => undefined);
  }

  /** Undefined if members are not announced, or the cluster does not answer. The role then says so. */
  async #announced(places: readonly Place[]): Promise<readonly AnnouncedMember[] | StorageError | undefined> {
    const announcements = this.#announcements;
    const { founders, node } = this.#folder.record;
    if (announcements === undefined || founders === undefined || node === undefined) return undefined;
    const own = { founders, node, name: this.#own?.name ?? "" };
    return withCluster(founders, places, this.#keys.keys, (cluster) =>
      announcements.read(cluster, own, this.#stopping.signal),
    ).catch((failure: unknown) => {
      announcements.lose();
      return failure instanceof StorageError ? failure : undefined;
    });
  }

  /** The members may be stopped before their next round. That round reports any failure. */
  readonly #storeAddresses = async (): Promise<void> => {
    // The members still run at the addresses from before the change.
    const places = this.#known;
    await this.#announced(places.map((place) => this.#routeTo(place)));
    // A member that does not answer must not delay the caller.
    this.#ask(places, true).catch(() => this.#woken.abort());
  };

  #about(founders: readonly Founder[], node: number): PeerOfNode {
    const { member: id = node } = this.#folder.record;
    const announced = this.#announcements && { ...this.#announcements.ofCluster(founders), id };
    return { name: this.#own?.name ?? "", founders, announced, storeAddresses: this.#storeAddresses };
  }

  #hear(notice: string, event: NoticeEvent): void {
    // The member may return with an empty folder, and then needs a call at once.
    if (event === "disconnected") this.#woken.abort();
    // A recovery may have replaced the node, or the node has given way to the old cluster.
    if (event === "storageFailed" || event === "different") this.#woken.abort();
    this.#tell(notice, event);
  }

  /** A running node follows the files by itself. */
  #refreshKeys(): void {
    try {
      this.#keys.refresh();
      this.#keysFault = undefined;
    } catch (failure) {
      const fault = errorMessage(failure);
      if (fault !== this.#keysFault)
        this.#tell(`${fault}; the peer continues with its present certificate`, "certificate");
      this.#keysFault = fault;
    }
  }

  readonly #answer = async (question: unknown): Promise<PeerAnswer> => {
    this.#announcements?.hear(question);
    const caller = callerOf(Object(question).caller);
    const { founders } = this.#folder.record;
    if (founders === undefined) this.#calledFrom ??= caller?.address;
    else if (caller !== undefined && workingEarlier(founders, [caller])) {
      this.#workingCallerAt = caller.address;
      this.#woken.abort();
    } else if (caller !== undefined && this.#isMissedBy(caller, question) && (await this.#mayTrustCallers())) {
      this.#missingCallerAt = caller.address;
      this.#woken.abort();
    }
    if (Object(question).isSettled !== true && this.#waiting === undefined) this.#woken.abort();
    return this.#state();
  };

  #isMissedBy(caller: Caller, question: unknown): boolean {
    const { founders = [], name = "" } = this.#folder.record;
    // The generations decide between a cluster and its recovery.
    if (lineageOf(caller.founders ?? []).cluster === lineageOf(founders).cluster) return false;
    return this.#folder.isAlone && this.#announcements?.isCalledAs(name, question) === true;
  }

  /** Its name is empty until it has found itself, and while its recovered folder has not begun. Peers ignore such an answer. */
  async #state(): Promise<PeerAnswer> {
    const node = this.#host.isLost ? undefined : this.#host.node;
    const view = node && (await viewOf(node, this.#folder.metBy(node.config.node)));
    const { name = "", address = this.#config.listen } = this.#own ?? {};
    const { listed, proposal } = this.#role;
    const own = {
      name: this.#folder.pendingFounder === undefined ? name : "",
      address: showPlace(address),
      instance: this.#instance,
      size: sizeOf(this.#config),
      listed,
      proposal,
    };
    return { ...this.#folder.record, ...own, view: node === this.#host.node ? view : undefined };
  }

  /** Logs a reason that lasts. Returns how long the peer has had it. */
  #note(reason: string | undefined): number | undefined {
    const now = performance.now();
    if (reason === undefined) return (this.#waiting = undefined);
    if (this.#waiting?.reason !== reason) this.#waiting = { reason, since: now, tellAt: now + tellAfterMs };
    if (now >= this.#waiting.tellAt) {
      this.#waiting.tellAt = now + tellAgainMs;
      this.#tell(`${this.#own?.name ?? "this peer"} waits: ${reason}`, "waiting");
    }
    return now - this.#waiting.since;
  }

  #tell(notice: string, event: NoticeEvent): void {
    guardedLogger(this.#options.onNotice ?? toStderr)(notice, event);
  }
}

/** Any other failure of a round ends the peer. */
function reasonToWait(failure: unknown, data: string): string {
  const message = errorMessage(failure);
  if (isDiskError(failure)) return `its disk does not work: ${message}`;
  if (lacksFiles(failure)) return `it has too many open files; raise the limit (ulimit -n): ${message}`;
  if (!isThere(data)) return whyGone(data);
  if (failure instanceof KeysError) return message;
  throw failure;
}

function whyGone(data: string): string {
  return `its data folder ${data} is gone; put it back, or restart the peer to begin with an empty one`;
}
