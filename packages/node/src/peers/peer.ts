/** Runs a peer: asks the other peers, lets `PeerRole` decide, and carries out its step, round after round. */
import type { NoticeEvent } from "@synod/actors";
import { ConfigurationError } from "@synod/cluster";
import { inProgramOnly, peerNames, type AnnouncedMember, type OfCluster } from "@synod/machines/internal";
import { PeerRole, worksWithout, type Founder, type PeerStep, type Round } from "@synod/protocol/internal";
import { guardedLogger, isDiskError, lacksFiles, toStderr } from "@synod/actors/internal";
import { errorMessage, StorageError } from "@synod/storage";
import { showPlace, type Place, type TlsKeys } from "@synod/transports/network";
import * as Effect from "effect/Effect";
import type * as Scope from "effect/Scope";
import { randomUUID } from "node:crypto";
import { performance } from "node:perf_hooks";
import { setTimeout } from "node:timers/promises";
import type { PeerConfig } from "../config/node-config.ts";
import { KeysError } from "../keys.ts";
import { locate, observationOf, revokedOf, type Node, type NodeOptions } from "../node.ts";
import { hasJoined } from "../observe/readiness.ts";
import { Announcements, type AnnouncedSettings } from "./announcements.ts";
import { keepCalling } from "./calls.ts";
import { whyNotToForm } from "./earlier-backup.ts";
import { beginOrGiveWay } from "./first-start.ts";
import { needsSize, ownPlaceOf, sizeOf, type OwnPlace } from "./own-place.ts";
import { PeerFolder } from "./peer-folder.ts";
import { PeerHost } from "./peer-host.ts";
import { PeerKeys } from "./peer-keys.ts";
import { PeerLock } from "./peer-lock.ts";
import { viewOf, withCluster } from "./peer-node.ts";
import { clusterOf, replaces, type PeerAnswer } from "./peer-state.ts";
import { askAll, showAsked, type Asked } from "./questions.ts";

export interface PeerOptions extends Omit<NodeOptions, "onRemoved" | "peer"> {
  /** Runs beside each node of the peer, until that node stops. */
  readonly beside?: (node: Node, peer: PeerOfNode) => Effect.Effect<void, never, Scope.Scope>;
  /** False for a peer that may only join a cluster that exists. */
  readonly mayFound?: boolean;
  /** Set if an administrator announces the members, as in etcd. */
  readonly announced?: AnnouncedSettings;
}

export interface PeerOfNode {
  readonly name: string;
  readonly founders: readonly Founder[];
  /** Its id among the announced members, and what their machine needs; undefined if members are not announced. */
  readonly announced: (Required<OfCluster> & { readonly id: number }) | undefined;
  /** Stores the addresses of the announced members after a change, and asks the other peers to do so. */
  readonly storeAddresses: () => Promise<void>;
}

interface Claimed {
  readonly cluster: string;
  readonly node: number;
  /** Among the announced members. */
  readonly id: number | undefined;
}

/** The pauses between two rounds, in milliseconds. A peer that has waited for long asks less often. */
const [minPauseMs, maxPauseMs, restMs] = [100, 1000, 10_000];
/** A reason to wait is logged when it has lasted this long, and then again and again. */
const [tellAfterMs, tellAgainMs] = [2000, 60_000];
/** How long a peer that lists only itself waits before it forms a cluster. If it was wiped, the members call it sooner. */
const aloneMs = 3500;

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
  readonly #instance = randomUUID();
  readonly #stopping = new AbortController();
  /** Aborts with the reason when the peer ends. */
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
      beside: (node, founders) => this.#beside(node, founders),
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
   * What a client needs. Rejects if the peer ends first. It resolves only when its node is a member, because a rollout stops
   * the next instance of a service as soon as this one serves.
   */
  async connection(): Promise<{ readonly endpoints: readonly string[]; readonly tls: TlsKeys | "plain" }> {
    while (this.#host.node === undefined || !hasJoined(await observationOf(this.#host.node))) {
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
    const stopCalling =
      this.#announcements &&
      keepCalling(
        () => this.#toCall,
        (place) => this.#ask([place]),
      );
    try {
      while (!signal.aborted) {
        this.#woken = new AbortController();
        const waitedMs = this.#note(await this.#round(lock).catch(reasonToWait));
        const pauseMs =
          waitedMs === undefined ? (this.#missesMember ? maxPauseMs : restMs) : Math.min(maxPauseMs, waitedMs / 10);
        await pause(minPauseMs, signal);
        await pause(pauseMs, this.#woken.signal);
      }
      this.#over.abort(new ConfigurationError({ message: "the peer was closed before it became a member" }));
    } catch (failure) {
      this.#over.abort(failure);
      const [{ onGivenUp }, why] = [this.#options, errorMessage(failure)];
      if (onGivenUp !== undefined) onGivenUp(why);
      else this.#tell(`${why}; this peer has stopped: restart the process`, "threadEnded");
    } finally {
      stopWatching();
      stopCalling?.();
      await this.#host.releasePort();
    }
  }

  /** Returns why the peer is not settled; undefined if it is. */
  async #round(lock: PeerLock): Promise<string | undefined> {
    lock.renew();
    this.#refreshKeys();
    if (this.#host.mustListen) await this.#host.listen();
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
    const obstacle = await this.#followRecovery(asked, answers, this.#own.name);
    if (obstacle !== undefined) return obstacle;
    const { founders, node } = this.#folder.record;
    if (founders !== undefined && node !== undefined && this.#host.node === undefined && !this.#host.isLost) {
      if (worksWithout(node, founders, answers)) this.#host.lose("it is not a member any more");
      else await this.#host.start(this.#own, founders, node);
    }
    const running = answers.filter((each) => each.view !== undefined && each.instance !== this.#instance);
    const own = await this.#state();
    const ofCluster = (cluster: readonly Founder[] = []) =>
      running.filter((each) => clusterOf(each.founders ?? []) === clusterOf(cluster));
    if (this.#host.node !== undefined)
      await locate(this.#host.node, Object.fromEntries(ofCluster(founders).map((each) => [each.node, each.address])));
    if (own.founders === undefined && needsSize(this.#config))
      return "its one name may not lead to all peers; set size to the number of peers";
    if (own.founders === undefined && this.#mayBeCalled(listed)) return "it waits for calls of an earlier cluster";
    const silent = asked.filter(({ answer }) => typeof answer === "string" || answer.name === "").map(showAsked);
    const placesOf = (cluster?: readonly Founder[]): readonly Place[] => ofCluster(cluster).map(({ place }) => place);
    const round: Round = { own, answers, silent, isLost: this.#host.isLost, nowMs: performance.now() };
    const isJoining = own.view?.members.includes(own.node ?? 0) === false;
    const places = [this.#own.address, ...placesOf(founders)];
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

  /** @param wakes whether the asked peers should begin a round, even if this one is settled */
  #ask(places: readonly Place[], wakes = false): Promise<readonly Asked[]> {
    const [{ node }, announcements] = [this.#host, this.#announcements];
    const isSettled = !wakes && node !== undefined && (this.#waiting === undefined || announcements !== undefined);
    const questionFor = (place: Place) => ({ isSettled, ...(node && announcements?.toTell(place, this.#known)) });
    return askAll(places, this.#keys.keys, questionFor, node && revokedOf(node).keys);
  }

  /**
   * The founder of a recovered cluster begins it, unless it finds a cluster that may have newer writes. Any other peer leaves the old
   * cluster, and then joins the new one. Returns why the founder must wait, if it must.
   */
  async #followRecovery(
    asked: readonly Asked[],
    answers: readonly PeerAnswer[],
    name: string,
  ): Promise<string | undefined> {
    const [{ founders }, { pendingFounder }] = [this.#folder.record, this.#folder];
    if (founders === undefined) return undefined;
    if (!answers.some((each) => replaces(each.founders ?? [], founders)) && !this.#folder.isReplaced) {
      if (pendingFounder === undefined) return undefined;
      return beginOrGiveWay({
        ...{ folder: this.#folder, founder: pendingFounder, name, listed: asked, answers },
        ask: (places) => this.#ask(places),
        tell: (notice) => this.#tell(notice, "members"),
      });
    }
    await this.#host.listen();
    this.#announcements?.lose();
    this.#tell(
      `the cluster was recovered without this peer, which now joins it anew; its old data stays in ${this.#folder.setAside()}, and may have writes that the new cluster lacks`,
      "members",
    );
    return undefined;
  }

  /** A cluster of announced members may have grown from one member, whose list still names only itself. */
  #mayBeCalled(listed: readonly Place[]): boolean {
    return this.#announcements !== undefined && listed.length === 1 && performance.now() < this.#startMs + aloneMs;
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
      const [client, announcements] = [cluster.clientOf(peerNames), this.#announcements];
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
      cluster.clientOf(peerNames).names(clusterOf(founders), { signal }),
    ).catch(() => undefined);
  }

  /** Undefined if members are not announced, or the cluster does not answer. The role then says so. */
  async #announced(places: readonly Place[]): Promise<readonly AnnouncedMember[] | StorageError | undefined> {
    const [announcements, { founders, node }] = [this.#announcements, this.#folder.record];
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
    await this.#announced(places);
    // A member that does not answer must not delay the caller.
    this.#ask(places, true).catch(() => this.#woken.abort());
  };

  #beside(node: Node, founders: readonly Founder[]): Effect.Effect<void, never, Scope.Scope> {
    const { member: id = node.config.node } = this.#folder.record;
    const announced = this.#announcements && { ...this.#announcements.ofCluster(founders), id };
    const peer = { name: this.#own?.name ?? "", founders, announced, storeAddresses: this.#storeAddresses };
    return this.#options.beside?.(node, peer) ?? Effect.void;
  }

  #hear(notice: string, event: NoticeEvent): void {
    // The member may return with an empty folder, and then needs a call at once.
    if (event === "disconnected" && this.#announcements !== undefined) this.#woken.abort();
    // A recovery may have replaced the node.
    if (event === "storageFailed") this.#woken.abort();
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

  readonly #answer = (question: unknown): Promise<PeerAnswer> => {
    this.#announcements?.hear(question);
    if (Object(question).isSettled !== true && this.#waiting === undefined) this.#woken.abort();
    return this.#state();
  };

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

/** Ends early when the signal aborts. */
function pause(ms: number, signal: AbortSignal): Promise<void> {
  return setTimeout(ms, undefined, { signal }).catch(() => undefined);
}

/** Any other failure of a round ends the peer. */
function reasonToWait(failure: unknown): string {
  const message = errorMessage(failure);
  if (isDiskError(message)) return `its disk does not work: ${message}`;
  if (lacksFiles(message)) return `it has too many open files; raise the limit (ulimit -n): ${message}`;
  if (failure instanceof KeysError) return message;
  throw failure;
}
