/**
 * Connects the thread to the network. It accepts connections, calls the nodes with lower numbers, and is called by
 * nodes with higher numbers and by clients. So two nodes share one connection. A new node has the highest number, so it
 * can call all others even if they do not know it yet.
 */
import { nodeOf, roleOf, type Address, type NodeRole, type RoleStatus } from "@synod/protocol";
import type { AppliedValues } from "@synod/driver/internal";
import { errorCode, StorageError } from "@synod/storage/internal";
import type { Endpoint } from "@synod/transports";
import { NetworkTransport, Refused, type Place, type TlsKeys } from "@synod/transports/network";
import { endpointOfNode, networkEndpointOf, showPlace } from "@synod/transports/internal/network";
import { randomUUID } from "node:crypto";
import { performance } from "node:perf_hooks";
import { clearInterval, setInterval } from "node:timers";
import { AddressBook } from "./address-book.ts";
import { Agreement } from "./agreement.ts";
import { answerAboutCertificates } from "./certificate-questions.ts";
import { maySend, type ClientMessage } from "./client-permissions.ts";
import { ClientUrls } from "./client-urls.ts";
import type { NetworkNotice, NoticeEvent, Question, RevokedKeys } from "../control.ts";
import type { MemberFacts } from "../member-facts.ts";
import { NodeStarts } from "../node-starts.ts";
import { NodeGate } from "./gate.ts";
import { HaltedLeader } from "./halted-leader.ts";
import { handOver } from "./handover.ts";
import { Progress } from "./progress.ts";
import { KnownPlaces } from "./known-places.ts";
import { Revocations } from "./revocations.ts";
import type { NodeNetwork } from "./settings.ts";
import { SlowConnections, type RoleHost } from "./slow/slow-connections.ts";
import { MajorityWatch } from "./majority.ts";
import { TrafficCounters, type NetworkReport } from "./traffic.ts";
import { WaitingQuestions } from "./waiting-questions.ts";

export interface NodeLinkOptions extends NodeNetwork {
  readonly node: number;
  readonly protocol: string;
  readonly host?: RoleHost;
  readonly facts?: MemberFacts | undefined;
  /** The commands that this node has applied; without them, nothing is compared. */
  readonly applied?: AppliedValues;
  /** Called when the data folder turns out to be an old copy. All roles must stop. */
  readonly outdated: (failure: StorageError) => void;
  /** Called when this node has applied other commands than a majority, or a recovery has replaced it. All roles must stop. */
  readonly differs: (failure: StorageError) => void;
  /** The status of a role of this node; empty if it does not run. */
  readonly statusOf?: (role: NodeRole) => RoleStatus;
  /** Receives events for an operator, and questions of clients that are not part of the protocol. */
  readonly notify: (notice: NetworkNotice | Question | RevokedKeys) => void;
}

/** The pause between attempts to call a node that has probably left or moved, in milliseconds. */
const absentPauseMs = 60_000;
/** An event that has not happened for this long is reported again, in milliseconds. */
const repetitionMs = 5 * absentPauseMs;
/** How often nodes exchange digests of the applied commands and call missing members, in milliseconds. */
const roundMs = 5000;
/** After this many rounds, a node records that it still runs. */
const noteRounds = 12;

/** A slow machine installs a snapshot at least this fast. */
const installedBytesPerSecond = 4 * 1024 * 1024;

export class NodeLink {
  readonly transport: NetworkTransport;
  readonly starts: NodeStarts;
  readonly clientUrls: ClientUrls;
  readonly traffic = new TrafficCounters();
  /** Undefined in protocols with other messages. */
  readonly slow: SlowConnections | undefined;
  /** Clients wait while the store of an earlier release is converted. */
  isMigrating = false;
  readonly #options: NodeLinkOptions;
  readonly #gate: NodeGate;
  readonly #book: AddressBook;
  readonly #places: KnownPlaces;
  /** For each node, another address that was tried last, because other nodes reported it. */
  readonly #guesses = new Map<number, Place>();
  /** The last event for each node or caller, and when it last happened; a repetition is not reported. */
  readonly #lastEvents = new Map<string, { readonly state: string; readonly atMs: number }>();
  readonly #agreement: Agreement | undefined;
  readonly #revocations: Revocations;
  readonly #questions = new WaitingQuestions();
  readonly #haltedLeader = new HaltedLeader();
  readonly #watch = new MajorityWatch(() => this.#hasMajority());
  #timer: NodeJS.Timeout | undefined;
  #progressTimer: NodeJS.Timeout | undefined;
  #rounds = 0;
  /** The current members; undefined while they are still the first ones. */
  #members: readonly number[] | undefined;
  #isOpen = false;

  constructor(options: NodeLinkOptions) {
    this.#options = options;
    this.#places = new KnownPlaces(options.folder);
    this.clientUrls = new ClientUrls(options.folder, options.node, options.clientUrl);
    this.#agreement = options.applied && new Agreement(options.applied);
    this.#book = new AddressBook(options.nodes, (before) => {
      this.#reportAddresses();
      this.#places.keep(this.#book.nodes);
      // The new address may be wrong, so the present connection stays until the new one works.
      if (before !== undefined) this.transport.giveUp(before);
      this.#reachAll();
    });
    this.starts = new NodeStarts(options.folder, options.node);
    this.#gate = new NodeGate({
      ...options,
      book: this.#book,
      starts: this.starts,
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
          this.#revocations.send(endpoint);
          if (roleOf(endpoint) === "client") return;
          options.facts?.setConnected(nodeOf(endpoint), true);
          this.slow?.opened(endpoint);
          // This is sent before any frame, and the other end stores it before it relies on later messages.
          this.transport.say(endpoint, JSON.stringify({ start: this.starts.latest, clientUrls: this.clientUrls.all }));
          this.#reportEvent(`node ${nodeOf(endpoint)}`, "is connected", "connected");
          this.#places.keep(this.#book.nodes);
        },
        closed: (endpoint, why) => {
          this.#gate.forgetClient(endpoint);
          if (roleOf(endpoint) === "client") return;
          options.facts?.setConnected(nodeOf(endpoint), false);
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
    this.#revocations = new Revocations({ ...options, transport: this.transport });
  }

  /** Sends the main thread's answer to a question of a client, if it has one. */
  answer(client: Endpoint, text: string | undefined): void {
    this.#questions.remove(client);
    if (text !== undefined) this.transport.say(client, text);
  }

  /** Rejects when the port is in use. */
  async open(): Promise<void> {
    this.#revocations.load();
    this.#revocations.reconcile(this.#options.facts?.store);
    await this.transport.listen(this.#options.listen);
    this.#recordStart();
    this.#isOpen = true;
    this.#timer = setInterval(() => {
      this.#rounds += 1;
      this.exchangeDigests();
      this.#callMissingMembers();
      if (this.#rounds % noteRounds === 0) void this.recordRunning();
    }, roundMs).unref();
    const { node, notify } = this.#options;
    const progress = new Progress(node, (message, event) => notify({ kind: "network", event, message }));
    this.#progressTimer = setInterval(() => {
      this.#watch.tick();
      this.#lookAtRoles(progress);
      this.#revocations.reconcile(this.#options.facts?.store);
    }, 1000).unref();
    this.#book.addHints(this.#places.read());
    this.#reachAll();
  }

  close(): void {
    clearInterval(this.#timer);
    clearInterval(this.#progressTimer);
    this.transport.close();
  }

  /**
   * Records that this node still runs, and makes the other nodes remember that. If the data folder is later replaced by
   * a copy from before this call, the node notices.
   */
  async recordRunning(): Promise<void> {
    try {
      await this.starts.recordRunning();
      this.#sayToNodes({ start: this.starts.latest });
      await this.#gate.keepStarts();
    } catch (failure) {
      if (failure instanceof StorageError && failure.reason === "corrupt") return this.#options.outdated(failure);
      if (errorCode(failure) === undefined) throw failure;
      // If the disk is full or fails, the log reports that, because it is on the same disk. The next attempt follows a
      // minute later.
    }
  }

  /** Sends the other nodes a digest of the applied commands, and evaluates their reports. */
  exchangeDigests(): void {
    const { applied, differs, folder } = this.#options;
    if (applied === undefined || this.#agreement === undefined) return;
    const why = this.#agreement.endRound(this.#members ?? this.#options.access.nodes);
    if (why !== undefined) differs(new StorageError("corrupt", folder, why));
    this.#sayToNodes({ applied: applied.blocks });
  }

  /** Sets the current members. Nodes that are about to join may still connect. Absent mains are called as often as members. */
  setMembers(nodes: readonly number[], absent: readonly number[] = [], highest?: number): void {
    this.#members = nodes;
    for (const place of this.#book.setMembers([...nodes, ...absent], highest)) this.transport.giveUp(place);
    this.#reportAddresses();
    this.#reachAll();
  }

  /** The endpoint of an address. */
  readonly route = networkEndpointOf;

  /**
   * Whether to accept a message from this address. Clients may send only their own kinds of messages, and only with the
   * necessary permission.
   */
  admits(from: Address, message: ClientMessage): boolean {
    if (roleOf(from) !== "client") {
      this.slow?.hear(from, message);
      return true;
    }
    this.traffic.countReceived(message.kind);
    if (this.isMigrating || this.#options.backup?.holdsClients[0] === 1) return false;
    const client = this.#gate.clientAt(networkEndpointOf(from));
    return client !== undefined && maySend(client.may, message, this.#options.machine);
  }

  /** Counts a message that is sent to another process. */
  countSent(to: Address, kind: string): void {
    if (roleOf(to) === "client") this.traffic.countSent(kind);
  }

  report(): NetworkReport {
    const { connected, counters } = this.transport;
    const { sentBytes, receivedBytes, droppedFrames } = counters;
    const { refused, asked, denied } = this.traffic;
    const nodes = [...connected.keys()].filter((endpoint) => roleOf(endpoint) !== "client");
    return {
      connectedNodes: nodes.map(nodeOf),
      majority: this.#watch.majority,
      byNode: Object.fromEntries(nodes.map((endpoint) => [nodeOf(endpoint), this.transport.trafficWith(endpoint)])),
      differentNodes: this.#agreement?.different.filter((node) => this.#members?.includes(node) !== false) ?? [],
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

  /** Makes another member the leader, if this node leads. The nodes with a number above `after` are asked first. */
  async handOver(after = 0): Promise<void> {
    const { host, node, statusOf } = this.#options;
    const status = (): RoleStatus => statusOf?.("proposer") ?? {};
    if (host !== undefined) await handOver(host, node, this.report().connectedNodes, status, after);
  }

  /** The peer of this node has found other nodes at these addresses. */
  locate(addresses: Readonly<Record<number, string>>): void {
    for (const [node, address] of Object.entries(addresses)) this.#book.setReported(Number(node), address);
  }

  admitStrangers(when: () => boolean): void {
    this.#gate.admitsStrangers = when;
  }

  renew(tls: TlsKeys): void {
    this.transport.renew(tls);
  }

  /** With the setting `quorums`, a leader may need fewer nodes than a majority. */
  #hasMajority(): boolean {
    const { node: own, access, statusOf } = this.#options;
    const members = this.#members ?? access.nodes;
    const reached = members.filter((node) => node === own || this.transport.isConnected(endpointOfNode(node)));
    return 2 * reached.length > members.length || Number(statusOf?.("proposer")["leader"]) > 0;
  }

  /** A client changes to the recovered cluster only when it has lost the old nodes. */
  #replace(failure: StorageError): void {
    this.#options.differs(failure);
    for (const endpoint of Array.from(this.#gate.clients)) this.transport.disconnect(endpoint, failure.message);
  }

  /** A start that is refused must not count: many of them would hide that the folder is an old copy. */
  #recordStart(): void {
    try {
      this.starts.begin();
    } catch (failure) {
      // The log reports a disk that fails. Meanwhile, others know the node by its previous start.
      if (errorCode(failure) === undefined && !(failure instanceof StorageError)) throw failure;
    }
  }

  /** Another node reports addresses, revoked keys, its latest start, or a digest of its applied commands. */
  #receiveReport(node: number, text: string): void {
    const { nodes, clientUrls, revoked, start, applied } = readSaid(text);
    this.#revocations.add(revoked);
    this.#book.addHints(nodes);
    if (clientUrls !== undefined && this.clientUrls.hear(node, clientUrls, this.#book.numbers))
      this.#sayToNodes({ clientUrls: this.clientUrls.all });
    this.#gate.reportedStart(node, start);
    const slots = this.#agreement?.compareReport(node, applied);
    if (slots === undefined) return;
    const message = `node ${node} has applied other commands in ${slots} than node ${this.#options.node}`;
    this.#options.notify({ kind: "network", event: "different", message });
  }

  #lookAtRoles(progress: Progress): void {
    const { statusOf } = this.#options;
    if (statusOf === undefined) return;
    const learner = statusOf("learner");
    const proposer = statusOf("proposer");
    progress.look(proposer, learner);
    // The next node may have halted, too, so they take turns.
    if (this.#haltedLeader.look(proposer, learner)) void this.handOver(this.#options.node);
    // The thread sends nothing while a user's machine, or a protocol without members, restores a snapshot.
    const seconds = Math.floor(Number(learner["incomingBytes"] ?? 0) / installedBytesPerSecond);
    if (seconds > 0) this.transport.announcePause(seconds);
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
    const question = readSaid(text);
    // Each answer repeats the id, and a deeply nested one would overflow the stack.
    if (client === undefined || typeof question["id"] === "object") return;
    const holder = { ...this.#options, transport: this.transport, gate: this.#gate, revocations: this.#revocations };
    const answer = answerAboutCertificates(question, endpoint, holder);
    if (answer !== undefined) return void this.transport.say(endpoint, answer);
    const why = this.#questions.add(endpoint, text);
    if (why === undefined) this.#options.notify({ kind: "asked", client: endpoint, ...client, text });
    else this.transport.say(endpoint, JSON.stringify({ id: question["id"], refused: `node ${holder.node} ${why}` }));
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
    const [last, atMs] = [this.#lastEvents.get(name), performance.now()];
    if (this.#lastEvents.size > 1000) this.#lastEvents.clear();
    this.#lastEvents.set(name, { state, atMs });
    if (last?.state === state && atMs - last.atMs < repetitionMs) return;
    this.#options.notify({ kind: "network", event, message: `${peer} ${state}` });
  }
}

/** Whether another node answered at the address of the expected one. */
function isElsewhere(why: Error): boolean {
  return why instanceof Refused && why.reason === "elsewhere";
}

function readSaid(text: string): Readonly<Record<string, unknown>> {
  try {
    return Object(JSON.parse(text));
  } catch (failure) {
    if (!(failure instanceof SyntaxError)) throw failure;
    return {};
  }
}
