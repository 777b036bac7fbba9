/**
 * Decides which connections a node accepts. A certificate identifies a node; a certificate or a token gives a client
 * its permissions. The greeting of the other end must agree with them.
 */
import { homeOf, limits, nodeOf, roleOf, type Majority } from "@synod/protocol/internal";
import type { Endpoint } from "@synod/transports";
import {
  endpointOfNode,
  EndpointTaken,
  identityOf,
  nameSaid,
  networkEndpointOf,
  Refused,
} from "@synod/transports/internal/network";
import type { Admission, Gate, Hello, Peer, Permission, Welcome } from "@synod/transports/network";
import { createHash, timingSafeEqual } from "node:crypto";
import type { StorageError } from "@synod/storage";
import type { NodeStarts } from "@synod/actors/internal";
import type { AddressBook } from "./address-book.ts";
import { Generation } from "./generation.ts";
import type { Greetings } from "./greetings.ts";
import { KnownDisks } from "./known-disks.ts";
import { KnownStarts } from "./known-starts.ts";
import type { NodeNetwork } from "./settings.ts";

/** Clients get less memory than nodes, because they send only small batches and receive answers. */
const clientBounds = { frameBytes: limits.clientFrameBytes, pathBytes: 17 * 1024 * 1024 };

/** The version of the values in journals and replies. Version 2 has Buffers and holes, which a node without it could not load as leader. */
const valuesVersion = 2;

export interface NodeGateOptions extends NodeNetwork {
  readonly node: number;
  readonly protocol: string;
  readonly book: AddressBook;
  readonly greetings?: Greetings;
  /** Whether the port for clients of etcd serves everybody. Only then does a node with an `ownerToken` do so, too. */
  readonly admitsStrangers?: () => boolean;
  /** The record of this node's starts. */
  readonly starts: NodeStarts;
  /**
   * Called when the data folder turns out to be an old copy, before the other end gets an answer. The roles must stop.
   */
  readonly outdated: (failure: StorageError) => void;
  /** Called when the cluster was recovered without this node. All roles must stop. */
  readonly replaced?: (failure: StorageError) => void;
  readonly majority?: () => Majority;
}

/** A connected client. */
export interface KnownClient {
  readonly name: string;
  readonly may: Permission;
}

export class NodeGate implements Gate {
  readonly #options: NodeGateOptions;
  readonly #disks: KnownDisks;
  readonly #starts: KnownStarts;
  readonly #generation: Generation;
  /** The disk with which each node was last admitted. */
  readonly #diskOf = new Map<number, string>();
  readonly #clients = new Map<Endpoint, KnownClient>();

  constructor(options: NodeGateOptions) {
    this.#options = options;
    this.#disks = new KnownDisks(options);
    this.#starts = new KnownStarts(options.folder);
    const isNew = options.isJoining === true && this.#disks.isEmpty;
    this.#generation = new Generation(options.folder, isNew, (failure) => options.replaced?.(failure));
  }

  introduce(dialled?: string): Hello["about"] {
    const { book, greetings } = this.#options;
    const expected = dialled === undefined ? undefined : book.numbersAt(dialled);
    return { ...this.#about, starts: this.#starts.all, facts: greetings?.own, expected };
  }

  get #about(): Hello["about"] {
    const { cluster, protocol, machine, disk, advertise, book } = this.#options;
    return {
      cluster,
      generation: this.#generation.own,
      protocol,
      machine,
      values: valuesVersion,
      disk,
      address: advertise,
      nodes: book.nodes,
    };
  }

  admit(hello: Hello, peer: Peer, present: string | undefined): Admission {
    const { endpoint, instance, about } = hello;
    if (roleOf(endpoint) === "client" && homeOf(endpoint) !== 0) throw new EndpointTaken("nodes use these numbers");
    if (roleOf(endpoint) === "client" && endpoint === networkEndpointOf(endpoint)) {
      // The first client with a number keeps it, so that no other client receives its answers.
      if (present !== undefined && present !== instance)
        throw new EndpointTaken("other clients already use these numbers");
      const client = this.#clientOf(about, peer);
      this.#generation.hear(client.may === "administer" ? about["generation"] : undefined);
      this.#clients.set(endpoint, client);
      const { access, isPeer, book } = this.#options;
      const majority = this.#options.majority?.();
      return { about: { ...this.#about, ...book.report, access, isPeer, majority, may: client.may }, ...clientBounds };
    }
    this.#checkNode(endpoint, about, peer);
    checkDirection(nodeOf(endpoint), this.#options.node);
    this.#checkInstance(endpoint, instance, present);
    if (present !== undefined) checkExpected(this.#options.node, about["expected"]);
    return { about: this.introduce() };
  }

  recognise({ endpoint, about }: Welcome, peer: Peer): void {
    this.#checkNode(endpoint, about, peer);
    checkDirection(this.#options.node, nodeOf(endpoint));
  }

  /** A node reports its latest start, after this node has sent it the start that it remembers. */
  reportedStart(node: number, start: unknown): void {
    const disk = this.#diskOf.get(node);
    if (disk !== undefined) this.#starts.remember(disk, start);
  }

  /** Stores the starts that other nodes have reported since the last call. */
  keepStarts(): Promise<void> {
    return this.#starts.keepLater();
  }

  get clients(): Iterable<Endpoint> {
    return this.#clients.keys();
  }

  get clientCount(): number {
    return this.#clients.size;
  }

  /** The client at an endpoint; undefined when it is not connected. */
  clientAt(endpoint: Endpoint): KnownClient | undefined {
    return this.#clients.get(endpoint);
  }

  forgetClient(endpoint: Endpoint): void {
    this.#clients.delete(endpoint);
  }

  #checkNode(endpoint: Endpoint, about: Hello["about"], { certificate, unbelieved }: Peer): void {
    const { protocol, machine, book, tls, greetings, node: own } = this.#options;
    const node = nodeOf(endpoint);
    if (endpoint !== endpointOfNode(node))
      throw new Refused(`endpoint ${endpoint} is not a node`, { reason: "malformed" });
    if (tls !== undefined && !this.#isOfPeer(certificate)) {
      const identity = certificate && identityOf(certificate);
      if (identity === undefined || !("node" in identity) || identity.node !== node) {
        const shown = unbelieved === undefined ? "has no certificate for it" : `shows ${unbelieved}`;
        throw new Refused(`it claims to be node ${node}, but ${shown}`, { reason: "identity" });
      }
      this.#checkCluster(identity.cluster);
    }
    this.#checkCluster(about["cluster"]);
    this.#generation.meet(node, about["generation"]);
    if (node === own)
      throw new Refused(`this is node ${node} itself: two nodes run with the same number, or the address is wrong`);
    for (const [what, mine, theirs] of [
      ["protocol", protocol, about["protocol"]],
      ["state machine", machine, about["machine"]],
    ] as const) {
      if (mine !== theirs) {
        throw new Refused(
          `node ${node} runs the ${what} ${nameSaid(theirs)}, node ${own} runs ${mine}: all nodes must run the same`,
        );
      }
    }
    const facts = Object(about["facts"]);
    if (greetings !== undefined && facts["store"] !== greetings.own["store"]) {
      throw new Refused(`node ${node} runs an earlier release, which cannot run the store of this cluster: upgrade it`);
    }
    if (about["values"] !== valuesVersion)
      throw new Refused(`node ${node} runs another release, which stores values differently: upgrade the older node`);
    this.#diskOf.set(node, this.#disks.check(node, about["disk"]));
    this.#checkOwnFolder(about["starts"]);
    greetings?.greeted(node, facts);
    book.setReported(node, about["address"]);
    book.addHints(about["nodes"]);
  }

  /**
   * Another node reports the starts that it remembers, among them one of this node. If this node's folder does not
   * contain that start, the folder is an old copy.
   */
  #checkOwnFolder(remembered: unknown): void {
    const { starts, disk, outdated } = this.#options;
    if (starts.failure !== undefined) return;
    try {
      starts.addRemembered(Object(remembered)[disk]);
    } finally {
      // The roles stop even if the disk cannot record why.
      if (starts.failure !== undefined) outdated(starts.failure);
    }
  }

  /**
   * Refuses a second process of the same node, because the two have copies of one folder, and each lacks the promises
   * that the other makes. The second process is admitted after the first has ended; after a power failure, that may be
   * noticed some seconds late.
   */
  #checkInstance(endpoint: Endpoint, instance: string, present: string | undefined): void {
    if (present === undefined || present === instance) return;
    throw new Refused(
      `node ${nodeOf(endpoint)} is connected from another process: if that process still runs, stop this one, and never start a node from a copy of its data`,
      { reason: "identity" },
    );
  }

  #isOfPeer(certificate: Peer["certificate"]): boolean {
    return this.#options.isPeer === true && certificate !== undefined && identityOf(certificate) === undefined;
  }

  #checkCluster(cluster: unknown): void {
    if (cluster === this.#options.cluster) return;
    throw new Refused(`it belongs to the cluster ${nameSaid(cluster)}, this node belongs to ${this.#options.cluster}`);
  }

  #clientOf(about: Hello["about"], { certificate, unbelieved, certificateFault, isLocal }: Peer): KnownClient {
    const { tls, tokens } = this.#options;
    if (about["cluster"] !== undefined) this.#checkCluster(about["cluster"]);
    if (isLocal === true) return { name: `node ${this.#options.node}`, may: "administer" };
    if (tls === undefined) return this.#plainClientOf(about);
    if (this.#isOfPeer(certificate)) return { name: "a peer", may: "administer" };
    const identity = certificate && identityOf(certificate);
    if (identity !== undefined) {
      this.#checkCluster(identity.cluster);
      // A service that uses a node's certificate has all permissions, because the node itself could do the same.
      if ("node" in identity) return { name: `node ${identity.node}`, may: "administer" };
      return { name: identity.client, may: identity.may };
    }
    const { token } = about;
    if (typeof token !== "string") {
      const wanted = "show a certificate of the cluster's authority, or a token";
      const why = unbelieved === undefined ? wanted : `the caller shows ${unbelieved}`;
      throw new Refused(why, { reason: "identity", certificateFault });
    }
    const shown = sha256Of(token);
    const known = tokens.find(({ sha256 }) => timingSafeEqual(shown, Buffer.from(sha256, "hex")));
    if (known === undefined) throw new Refused("the token is not known here", { reason: "identity" });
    return known;
  }

  /** Without TLS nobody can prove who it is. Members name the cluster in their first greeting, and the clients of users cannot. */
  #plainClientOf({ cluster, isPeer, token }: Hello["about"]): KnownClient {
    const { ownerToken } = this.#options;
    const isMember = cluster !== undefined || isPeer === true;
    const isOwner = typeof token === "string" && timingSafeEqual(sha256Of(token), sha256Of(ownerToken ?? ""));
    if (ownerToken === undefined || isMember || isOwner || this.#options.admitsStrangers?.() === true)
      return { name: "anybody", may: "administer" };
    throw new Refused(
      "the peer port serves only members, because clients of etcd may need a login or a certificate; use the client URL, or set SYNOD_TOKEN to the token in peer.json of this member's data folder",
      { reason: "identity" },
    );
  }
}

function sha256Of(text: string): Buffer {
  return createHash("sha256").update(text).digest();
}

/**
 * Of two nodes, the one with the higher number calls the other. So a caller with a lower number expects another node,
 * whose address this node has taken. If connections in both directions were admitted, they would replace each other
 * again and again.
 */
function checkDirection(caller: number, called: number): void {
  if (caller > called) return;
  throw new Refused(`node ${called} now has that address, and will call node ${caller} itself`, {
    reason: "elsewhere",
  });
}

/**
 * The address of a node that is down may lead to this one, for example through an old answer of the DNS. Each call for that node would
 * otherwise replace the working connection to its caller.
 *
 * @param expected the nodes that the caller knows at the address
 */
function checkExpected(own: number, expected: unknown): void {
  if (!Array.isArray(expected) || expected.length === 0 || expected.includes(own)) return;
  throw new Refused(`that address leads to node ${own}, which is already connected`, { reason: "elsewhere" });
}
