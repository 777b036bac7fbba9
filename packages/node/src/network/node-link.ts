/**
 * Connects the thread to the network. It accepts connections, calls the nodes with lower numbers, and is called by
 * nodes with higher numbers and by clients. So two nodes share one connection. A new node has the highest number, so it
 * can call all others even if they do not know it yet.
 */
import type { Facts } from "@synod/actors/internal";
import type { NoticeEvent } from "@synod/actors";
import type { NodeClock, NodeStarts } from "@synod/actors/internal";
import { homeOf, nodeOf, roleOf, type Address, type RoleStatus } from "@synod/protocol/internal";
import { errorCode, errorMessage, StorageError } from "@synod/storage/internal";
import type { Endpoint } from "@synod/transports";
import { NetworkTransport, Refused, type Place } from "@synod/transports/network";
import { endpointOfNode, networkEndpointOf, readObject, showPlace } from "@synod/transports/internal/network";
import { randomUUID } from "node:crypto";
import { performance } from "node:perf_hooks";
import { clearInterval, setInterval } from "node:timers";
import { AddressBook } from "./address-book.ts";
import type { Agreement, Round } from "./agreement.ts";
import { answerAboutCertificates } from "./certificate-questions.ts";
import { maySend, type ClientMessage } from "./client-permissions.ts";
import { ClientUrls } from "./client-urls.ts";
import { ClockAbstention } from "./clock-abstention.ts";
import { ClockComparison } from "./clock-comparison.ts";
import { NodeGate } from "./gate.ts";
import { Greetings } from "./greetings.ts";
import { handOver } from "./handover.ts";
import { KnownPlaces } from "./known-places.ts";
import { Revocations } from "./revocations.ts";
import type { NodeNetwork } from "./settings.ts";
import { SlowConnections, type RoleHost } from "./slow/slow-connections.ts";
import { StuckLeader } from "./stuck-leader.ts";
import { MajorityWatch } from "./majority.ts";
import { TrafficCounters, type NetworkReport } from "./traffic.ts";
import { WaitingQuestions, type Question } from "./waiting-questions.ts";

export interface NodeLinkOptions extends NodeNetwork {
  readonly node: number;
  readonly protocol: string;
  readonly host?: RoleHost;
  readonly starts: NodeStarts;
  readonly clock: NodeClock;
  /** Without it, nothing is compared. */
  readonly endRound?: (...round: Parameters<Agreement["endRound"]>) => Promise<Round>;
  readonly admitsStrangers?: () => boolean;
  /** Called when the data folder turns out to be an old copy. All roles must stop. */
  readonly outdated: (failure: StorageError) => void;
  /** Called when this node has applied other commands than a majority, or a recovery has replaced it. All roles must stop. */
  readonly differs: (failure: StorageError) => void;
  /** The status of this node's proposer; empty if it does not run. */
  readonly proposer?: () => RoleStatus;
  /** Receives events for an operator. */
  readonly notice: (message: string, event: NoticeEvent) => void;
  /** Answers a question of a client that is not part of the protocol; undefined for no answer. */
  readonly answer: (question: Question) => Promise<string | undefined>;
  /** Receives all revoked keys, whenever there are more. */
  readonly revoked: (keys: readonly string[]) => void;
  /** Called when the connected nodes, their URLs or the latest start have changed. */
  readonly changed?: () => void;
}

/** The pause between attempts to call a node that has probably left or moved, in milliseconds. */
const absentPauseMs = 60_000;
/** An event that has not happened for this long is reported again, in milliseconds. */
const repetitionMs = 5 * absentPauseMs;
/** How often nodes exchange digests of the applied commands and call missing members, in milliseconds. */
const roundMs = 5000;
/** After this many rounds, a node records that it still runs. */
const noteRounds = 12;

export class NodeLink {
  readonly transport: NetworkTransport;
  readonly greetings = new Greetings();
  readonly revocations: Revocations;
  readonly clientUrls: ClientUrls;
  readonly traffic = new TrafficCounters();
  /** Undefined in protocols with other messages. */
  readonly slow: SlowConnections | undefined;
  /** Clients wait until the store has the format of this release. */
  isMigrating = true;
  readonly #options: NodeLinkOptions;
  readonly #gate: NodeGate;
  readonly #book: AddressBook;
  readonly #places: KnownPlaces;
  /** For each node, another address that was tried last, because other nodes reported it. */
  readonly #guesses = new Map<number, Place>();
  /** The last event for each node or caller, and when it last happened; a repetition is not reported. */
  readonly #lastEvents = new Map<string, { readonly state: string; readonly atMs: number }>();
  /** The digests that other nodes have sent in this round. */
  readonly #digests = new Map<number, unknown>();
  #isComparing = false;
  #differentNodes: readonly number[] = [];
  readonly #questions = new WaitingQuestions();
  readonly #stuck = new StuckLeader();
  readonly #clocks: ClockComparison;
  readonly #abstention = new ClockAbstention();
  readonly #watch = new MajorityWatch(() => this.#hasMajority());
  #timer: NodeJS.Timeout | undefined;
  #secondTimer: NodeJS.Timeout | undefined;
  #rounds = 0;
  /** The current members; undefined while they are still the first ones. */
  #members: readonly number[] | undefined;
  #isOpen = false;

  constructor(options: NodeLinkOptions) {
    this.#options = options;
    this.#clocks = new ClockComparison({
      node: options.node,
      clock: options.clock,
      members: () => this.#members ?? options.access.nodes,
      say: (node, said) => void this.transport.say(endpointOfNode(node), JSON.stringify(said)),
      notice: (message) => options.notice(message, "clock"),
    });
    this.#places = new KnownPlaces(options.folder);
    this.clientUrls = new ClientUrls(options.folder, options.node, options.clientUrl);
    this.#book = new AddressBook(options.nodes, (before) => {
      this.#reportAddresses();
      this.#places.keep(this.#book.nodes);
      // The new address may be wrong, so the present connection stays until the new one works.
      if (before !== undefined) this.transport.giveUp(before);
      this.#reachAll();
    });
    this.#gate = new NodeGate({
      ...options,
      book: this.#book,
      greetings: this.greetings,
      replaced: (failure) => this.#replace(failure),
      majority: () => this.#watch.majority,
    });
    if (options.host !== undefined && ["multi", "cheap"].includes(options.protocol))
      this.slow = new SlowConnections(options.node, options.host, (endpoint) => this.transport.progressOf(endpoint));
    this.transport = new NetworkTransport({
      endpoint: endpointOfNode(options.node),
      instance: randomUUID(),
      tls: options.tls,
      gate: this.#gate,
      events: {
        opened: (endpoint) => {
          if (roleOf(endpoint) !== "client") this.#clocks.opened(nodeOf(endpoint));
          this.revocations.send(endpoint);
          if (roleOf(endpoint) === "client") return;
          this.#setConnected(endpoint, true);
          this.slow?.opened(endpoint);
          // This is sent before any frame, and the other end stores it before it relies on later messages.
          this.transport.say(
            endpoint,
            JSON.stringify({
              start: this.#options.starts.latest,
              clientUrls: this.clientUrls.all,
              facts: this.greetings.own,
            }),
          );
          this.#reportEvent(`node ${nodeOf(endpoint)}`, "is connected", "connected");
          this.#places.keep(this.#book.nodes);
        },
        closed: (endpoint, why) => {
          this.#gate.forgetClient(endpoint);
          if (roleOf(endpoint) === "client") return;
          this.#setConnected(endpoint, false);
          this.#clocks.forget(nodeOf(endpoint));
          this.#reportEvent(`node ${nodeOf(endpoint)}`, `is disconnected: ${why}`, "disconnected");
          // A caller may have had the address of another node, which can now return there.
          if (nodeOf(endpoint) > options.node) this.#reachAll();
        },
        hungUp: (endpoint, why) => {
          this.#reportEvent(`the client ${this.#gate.clientAt(endpoint)?.name}`, `was disconnected: ${why}`, "refused");
        },
        receiving: (endpoint, sinceMs) => this.slow?.receiving(endpoint, sinceMs),
        said: (endpoint, text) => {
          if (roleOf(endpoint) === "client") this.#receiveQuestion(endpoint, text);
          else this.#receiveReport(nodeOf(endpoint), text);
        },
        refused: (place, why, dialled) => {
          this.traffic.refused[why instanceof Refused ? why.reason : "failed"] += 1;
          if (dialled !== undefined) this.#dialFailed(dialled, why);
          else if (!isElsewhere(why)) this.#reportEvent(place, `was refused: ${why.message}`, "refused");
        },
      },
    });
    this.revocations = new Revocations({ ...options, transport: this.transport });
  }

  /** Load the revocations first. Rejects when the port is in use. */
  async open(): Promise<void> {
    await this.transport.listen(this.#options.listen);
    this.#recordStart();
    this.#clocks.decide();
    this.#isOpen = true;
    this.#timer = setInterval(() => {
      this.#rounds += 1;
      void this.exchangeDigests();
      this.#callMissingMembers();
      if (this.#rounds % noteRounds === 0) void this.recordRunning();
    }, roundMs).unref();
    this.#secondTimer = setInterval(() => {
      this.#watch.tick();
      this.#watchClock();
      this.revocations.retry();
    }, 1000).unref();
    this.#book.addHints(this.#places.read());
    this.#reachAll();
  }

  close(): void {
    clearInterval(this.#timer);
    clearInterval(this.#secondTimer);
    this.transport.close();
  }

  /**
   * Records that this node still runs, and makes the other nodes remember that. If the data folder is later replaced by
   * a copy from before this call, the node notices.
   */
  async recordRunning(): Promise<void> {
    try {
      await this.#options.starts.recordRunning();
      this.#options.changed?.();
      this.#sayToNodes({ start: this.#options.starts.latest });
      await this.#gate.keepStarts();
    } catch (failure) {
      if (failure instanceof StorageError && failure.reason === "corrupt") return this.#options.outdated(failure);
      if (errorCode(failure) === undefined) throw failure;
      // If the disk is full or fails, the log reports that, because it is on the same disk. The next attempt follows a
      // minute later.
    }
  }

  /** Sends the other nodes a digest of the applied commands, and evaluates their reports. */
  async exchangeDigests(): Promise<void> {
    const { endRound, differs, folder, node, access, notice } = this.#options;
    if (endRound === undefined || this.#isComparing) return;
    this.#isComparing = true;
    const reports = new Map(this.#digests);
    this.#digests.clear();
    const { blocks, different, news, mustStop } = await endRound(this.#members ?? access.nodes, reports);
    this.#isComparing = false;
    this.#differentNodes = different;
    for (const [other, slots] of news)
      notice(`node ${other} has applied other commands in ${slots} than node ${node}`, "different");
    if (mustStop !== undefined)
      differs(Object.assign(new StorageError("corrupt", folder, mustStop), { code: "different" }));
    this.#sayToNodes({ applied: blocks });
  }

  /** Tells the other nodes that the facts of this node's greeting have changed, for example because a migration has failed. */
  greet(facts: Facts): void {
    this.greetings.own = facts;
    this.#sayToNodes({ facts });
  }

  /** Sets the current members. Nodes that are about to join may still connect. Absent mains are called as often as members. */
  setMembers(nodes: readonly number[], absent: readonly number[] = [], highest?: number): void {
    this.#members = nodes;
    if (this.#isOpen) this.#clocks.decide();
    for (const place of this.#book.setMembers([...nodes, ...absent], highest)) this.transport.giveUp(place);
    this.#reportAddresses();
    this.#reachAll();
  }

  /**
   * Whether to accept a message from this address. Clients may send only their own kinds of messages, and only with the
   * necessary permission.
   */
  admits(from: Address, message: ClientMessage): boolean {
    if (roleOf(from) !== "client") {
      if (nodeOf(from) !== this.#options.node) this.slow?.hear(from, message);
      return !this.#abstention.drops(message.kind);
    }
    this.traffic.countReceived(message.kind);
    if (this.#options.backup?.holdsClients[0] === 1) return false;
    if (homeOf(from) !== 0) return true;
    // Clients repeat their calls of the store, but no plain message.
    if (this.isMigrating && message.kind !== "Publish") return false;
    const client = this.#gate.clientAt(networkEndpointOf(from));
    return client !== undefined && maySend(client.may, message, this.#options.machine);
  }

  /** Counts a message that is sent to another process. */
  countSent(to: Address, kind: string): void {
    if (roleOf(to) === "client") this.traffic.countSent(kind);
  }

  get connectedNodes(): readonly number[] {
    return [...this.transport.connected.keys()].filter((endpoint) => roleOf(endpoint) !== "client").map(nodeOf);
  }

  report(): NetworkReport {
    const { connected, counters } = this.transport;
    const { sentBytes, receivedBytes, droppedFrames } = counters;
    const { refused, asked, denied } = this.traffic;
    const { connectedNodes } = this;
    return {
      connectedNodes,
      majority: this.#watch.majority,
      admitsStrangers: this.#options.admitsStrangers?.() === true,
      byNode: Object.fromEntries(
        connectedNodes.map((node) => [node, this.transport.trafficWith(endpointOfNode(node))]),
      ),
      differentNodes: this.#differentNodes,
      clock: this.#clocks.report,
      clients: this.#gate.clientCount,
      queuedBytes: [...connected.values()].reduce((sum, bytes) => sum + bytes, 0),
      sentBytes,
      receivedBytes,
      droppedFrames,
      refused,
      asked,
      denied,
    };
  }

  /** Called once a second. A follower tells the leader that its replica works, and a leader whose replica is stuck hands over. */
  watchReplica(proposer: RoleStatus, learner: RoleStatus | undefined): void {
    const { delivered, halted } = learner ?? {};
    if (delivered !== undefined && halted !== true && !this.#clocks.isWrong)
      this.transport.say(endpointOfNode(Number(proposer["leader"] ?? 0)), JSON.stringify({ delivered }));
    const successor = this.#stuck.look(proposer, learner);
    if (successor !== undefined) void this.handOver([successor]);
  }

  /** Makes one of these nodes the leader, if this node leads. */
  async handOver(nodes = this.connectedNodes.filter((node) => !this.#clocks.isWrongAt(node))): Promise<void> {
    const { host, node, proposer } = this.#options;
    if (host !== undefined && proposer !== undefined) await handOver(host, node, nodes, proposer);
  }

  /** The peer of this node has found other nodes at these addresses. */
  locate(addresses: Readonly<Record<number, string>>): void {
    for (const [node, address] of Object.entries(addresses)) this.#book.setReported(Number(node), address);
  }

  /** A node whose clock is wrong leaves the lead to a member whose clock is right. */
  #watchClock(): void {
    const proposer = this.#options.proposer?.() ?? {};
    this.#clocks.look(Number(proposer["leader"]) > 0);
    const { nodes, witnesses = [] } = this.#options.access;
    const successors = (this.#members ?? nodes).filter(
      (node) => !witnesses.includes(node) && this.#clocks.isRightAt(node),
    );
    // Only these protocols use the time.
    const abstains = this.slow !== undefined && this.#clocks.isWrong && successors.length > 0;
    if (this.#abstention.look(abstains, proposer)) void this.handOver(successors);
  }

  #setConnected(endpoint: Endpoint, isConnected: boolean): void {
    this.greetings.setConnected(nodeOf(endpoint), isConnected);
    this.#options.changed?.();
  }

  /** With the setting `quorums`, a leader may need fewer nodes than a majority. */
  #hasMajority(): boolean {
    const { node: own, access, proposer } = this.#options;
    const members = this.#members ?? access.nodes;
    const reached = members.filter((node) => node === own || this.transport.isConnected(endpointOfNode(node)));
    return 2 * reached.length > members.length || Number(proposer?.()["leader"]) > 0;
  }

  /** A client changes to the recovered cluster only when it has lost the old nodes. */
  #replace(failure: StorageError): void {
    this.#options.differs(failure);
    for (const endpoint of Array.from(this.#gate.clients)) this.transport.disconnect(endpoint, failure.message);
  }

  /** A start that is refused must not count: many of them would hide that the folder is an old copy. */
  #recordStart(): void {
    try {
      this.#options.starts.begin();
    } catch (failure) {
      // The log reports a disk that fails. Meanwhile, others know the node by its previous start.
      if (errorCode(failure) === undefined && !(failure instanceof StorageError)) throw failure;
    }
  }

  /** Another node reports its facts, addresses, revoked keys, its latest start, or a digest of its applied commands. */
  #receiveReport(node: number, text: string): void {
    const said = readObject(text);
    const { nodes, clientUrls, revoked, start, applied, delivered, facts } = said;
    this.#clocks.hear(node, said);
    if (typeof facts === "object" && facts !== null) {
      this.greetings.greeted(node, { ...facts, node, isDown: false });
      this.#options.changed?.();
    }
    this.revocations.add(revoked);
    this.#book.addHints(nodes);
    if (clientUrls !== undefined && this.clientUrls.hear(node, clientUrls, this.#book.numbers)) {
      this.#sayToNodes({ clientUrls: this.clientUrls.all });
      this.#options.changed?.();
    }
    this.#gate.reportedStart(node, start);
    if (typeof delivered === "number") this.#stuck.working.set(node, delivered);
    if (applied !== undefined) this.#digests.set(node, applied);
  }

  #sayToNodes(said: Readonly<Record<string, unknown>>): void {
    const text = JSON.stringify(said);
    for (const endpoint of this.transport.connected.keys()) {
      if (roleOf(endpoint) !== "client") this.transport.say(endpoint, text);
    }
  }

  /** Clients need all addresses to find the leader, and other nodes may not know a new one yet. */
  #reportAddresses(): void {
    const text = JSON.stringify(this.#book.report);
    for (const endpoint of this.transport.connected.keys()) this.transport.say(endpoint, text);
  }

  /** A text from a client is a question that is not part of the protocol. */
  #receiveQuestion(endpoint: Endpoint, text: string): void {
    const client = this.#gate.clientAt(endpoint);
    const question = readObject(text);
    // Each answer repeats the id, and a deeply nested one would overflow the stack.
    if (client === undefined || typeof question["id"] === "object") return;
    const holder = { ...this.#options, transport: this.transport, gate: this.#gate, revocations: this.revocations };
    const answer = answerAboutCertificates(question, endpoint, holder);
    if (answer !== undefined) return void this.transport.say(endpoint, answer);
    const why = this.#questions.add(endpoint, text);
    if (why === undefined) void this.#answer(endpoint, { may: client.may, text });
    else this.transport.say(endpoint, JSON.stringify({ id: question["id"], refused: `node ${holder.node} ${why}` }));
  }

  async #answer(client: Endpoint, question: Question): Promise<void> {
    const { answer, notice } = this.#options;
    try {
      const text = await answer(question);
      if (text !== undefined) this.transport.say(client, text);
    } catch (failure) {
      notice(`a question of a client was not answered: ${errorMessage(failure)}`, "refused");
    }
    this.#questions.remove(client);
  }

  #reachAll(): void {
    if (!this.#isOpen) return;
    // A member may have the address of a node that has left, and the last call sets the pause.
    const { numbers } = this.#book;
    for (const node of numbers) if (this.#book.hasLeft(node)) this.#reach(node);
    for (const node of numbers) if (!this.#book.hasLeft(node)) this.#reach(node);
  }

  /**
   * Calls all members again if one is missing. Its address may have led to another node, for example through an old answer of the
   * DNS. The transport keeps only one of two addresses of a node, and would never try the other one again. A missing member is also
   * sought at other addresses, because no call fails while another node answers at its own.
   */
  #callMissingMembers(): void {
    const called = this.#book.numbers.filter((node) => node < this.#options.node && !this.#book.hasLeft(node));
    const missing = called.filter((node) => !this.transport.isConnected(endpointOfNode(node)));
    if (missing.length === 0) return;
    for (const node of called) this.#reach(node);
    for (const node of missing) this.#lookElsewhere(node);
  }

  #reach(node: number): void {
    const place = this.#book.placeOf(node);
    if (node >= this.#options.node || place === undefined) return;
    if (this.#book.hasLeft(node)) this.transport.dial(place, absentPauseMs);
    else this.transport.dial(place);
  }

  /** Called when a node could not be reached, or refused the connection. */
  #dialFailed(dialled: Place, why: Error): void {
    // Another node answers at this address. The expected node may return there, but probably not soon.
    if (isElsewhere(why)) this.transport.dial(dialled, absentPauseMs);
    const place = showPlace(dialled);
    const node = this.#calledAt(dialled);
    // The address belongs to no known node, because the node has moved or was only suspected there.
    if (node === undefined) return;
    if (why instanceof Refused)
      this.#reportEvent(`node ${node} at ${place}`, `refused the connection: ${why.message}`, "refused");
    else this.#reportEvent(`node ${node} at ${place}`, `cannot be reached: ${why.message}`, "disconnected");
    if (isElsewhere(why) || !(why instanceof Refused)) this.#lookElsewhere(node);
  }

  /** Tries another address that other nodes have reported. If the node is there, it confirms the address itself. */
  #lookElsewhere(node: number): void {
    const place = this.#book.takeHint(node);
    // An address that is called anyway must keep its shorter pause.
    if (place === undefined || this.#calledAt(place) !== undefined) return;
    const before = this.#guesses.get(node);
    if (before !== undefined && !Object.values(this.#book.nodes).includes(showPlace(before))) {
      this.transport.giveUp(before);
    }
    this.#guesses.set(node, place);
    this.transport.dial(place, absentPauseMs);
  }

  /** The newest node that this one calls at an address. */
  #calledAt(place: Place): number | undefined {
    return this.#book.numbersAt(showPlace(place)).findLast((node) => node < this.#options.node);
  }

  #reportEvent(peer: string, state: string, event: NoticeEvent): void {
    // Ports are removed from the key, because callers have a new port each time.
    const name = peer.replace(/( at .+|:\d+)$/, "");
    const last = this.#lastEvents.get(name);
    const atMs = performance.now();
    if (this.#lastEvents.size > 1000) this.#lastEvents.clear();
    this.#lastEvents.set(name, { state, atMs });
    if (last?.state === state && atMs - last.atMs < repetitionMs) return;
    this.#options.notice(`${peer} ${state}`, event);
  }
}

/** Whether another node answered at the address of the expected one. */
function isElsewhere(why: Error): boolean {
  return why instanceof Refused && why.reason === "elsewhere";
}
