/** Starts and stops what has the port of a peer: its node, or a listener while it has none. */
import { runPromise, type NoticeEvent } from "@synod/actors/internal";
import type { Founder } from "@synod/protocol/internal";
import { errorMessage } from "@synod/storage/internal";
import { showPlace } from "@synod/transports/internal/network";
import * as Effect from "effect/Effect";
import * as Exit from "effect/Exit";
import * as Scope from "effect/Scope";
import type { NodeConfig, PeerConfig } from "../config/node-config.ts";
import type { EtcdSettings } from "../etcd/node-server.ts";
import { readKeys } from "../keys.ts";
import { makeNodeFolder, Node, type NodeOptions } from "../node.ts";
import { serve } from "../observe/http.ts";
import { waitingPages } from "../observe/observe.ts";
import { attachMeter } from "../observe/open-telemetry.ts";
import { writeGeneration } from "../network/generation.ts";
import type { AnnouncedSettings } from "./announcements.ts";
import { OriginalFolder } from "./original-folder.ts";
import type { OwnPlace } from "./own-place.ts";
import { isDamage, type PeerFolder } from "./peer-folder.ts";
import type { PeerKeys } from "./peer-keys.ts";
import { nodeConfigOf } from "./peer-node.ts";
import { lineageOf, type PeerAnswer, type PeerOfNode } from "../data-folder/peer-state.ts";
import { listenForPeers } from "./questions.ts";

export interface PeerOptions extends Omit<NodeOptions, "onRemoved" | "peer"> {
  /** False for a peer that may only join a cluster that exists. */
  readonly mayFound?: boolean;
  /** Set if an administrator announces the members, as in etcd. */
  readonly announced?: AnnouncedSettings;
  /** The settings of the server for clients of etcd that only etcd's own flags can give. */
  readonly etcd?: EtcdSettings;
}

export interface HostParts {
  readonly config: PeerConfig;
  readonly folder: PeerFolder;
  readonly keys: PeerKeys;
  readonly options: PeerOptions;
  /** Answers another peer. */
  readonly answer: (question: unknown) => Promise<PeerAnswer>;
  readonly whyNotReady: () => string;
  readonly about: (founders: readonly Founder[], node: number) => PeerOfNode;
  readonly onGivenUp: (why: string) => void;
  readonly onNotice: (notice: string, event: NoticeEvent) => void;
  readonly onLost: () => void;
}

export class PeerHost {
  readonly #parts: HostParts;
  #scope: Scope.Closeable | undefined;
  #node: Node | undefined;
  #original: OriginalFolder | undefined;
  #isLost = false;
  #isListening = false;

  constructor(parts: HostParts) {
    this.#parts = parts;
    // The meter reports that the peer is not ready until it has a node.
    if (parts.options.meter !== undefined) attachMeter(parts.options.meter);
  }

  get node(): Node | undefined {
    return this.#node;
  }

  /** Whether the node in the folder cannot continue. */
  get isLost(): boolean {
    return this.#isLost;
  }

  /** Whether neither a working node nor the listener has the port, for example after a failed start. */
  get mustListen(): boolean {
    return this.#node === undefined ? !this.#isListening : this.#isLost;
  }

  /** Starts a node with an empty folder. @param member its id among the announced members */
  async create(own: OwnPlace, founders: readonly Founder[], node: number, member?: number): Promise<void> {
    const { folder } = this.#parts;
    folder.makeRoom();
    await runPromise(makeNodeFolder(this.#nodeConfig(own, founders, node)));
    // Otherwise a joining node would take the generation of the first node that it meets, which may be of another one.
    writeGeneration(folder.folderOf(node), { generation: lineageOf(founders).generation });
    // From here on, a missing folder is a lost one.
    folder.keep({
      founders,
      node,
      member,
      name: own.name,
      hasOldData: undefined,
      isSetAside: undefined,
      isAlone: founders.length === 1 && node === 1 ? undefined : false,
    });
    this.#isLost = false;
    await this.start(own, founders, node);
  }

  async start(own: OwnPlace, founders: readonly Founder[], number: number): Promise<void> {
    const { folder, answer, about, onNotice, onGivenUp } = this.#parts;
    const config = this.#nodeConfig(own, founders, number);
    const address = showPlace(own.address);
    if (folder.record.address !== address) folder.keep({ address });
    // The node reads its keys itself. If it cannot use them, this fails first, so the listener keeps the port.
    await runPromise(readKeys(config));
    const scope = await this.#takePort();
    const lose = (why: string): void => void (this.#scope === scope && this.lose(why));
    const { mayFound: _, announced, etcd, ...ofNode } = this.#parts.options;
    const options = {
      ...ofNode,
      onNotice,
      onGivenUp,
      onRemoved: () => lose("it was removed"),
      peer: { answer, onLost: lose, token: announced && folder.record.token, about: about(founders, number), etcd },
    };
    try {
      this.#node = await runPromise(Scope.provide(Node.scoped(config, options), scope));
      this.#original = new OriginalFolder(config.data, number);
    } catch (failure) {
      if (!isDamage(failure)) throw failure;
      lose(errorMessage(failure));
    }
    if (this.#isLost || this.#node === undefined) return this.listen();
    onNotice(`${own.name} runs node ${number} at ${address}, with its data in ${config.data}`, "started");
  }

  /** The folder stays as it is until the cluster has given the peer a new number, because it may be the last copy. */
  lose(why: string): void {
    const { folder, onNotice, onLost } = this.#parts;
    if (!this.#isLost) onNotice(`node ${folder.record.node} cannot continue: ${why}`, "members");
    this.#isLost = true;
    onLost();
  }

  /** Keeps a copy from starting that has taken the place of the folder of a lost node. */
  markCopy(): void {
    const notice = this.#isLost ? this.#original?.markCopy() : undefined;
    if (notice !== undefined) this.#parts.onNotice(notice, "storageFailed");
  }

  /** Stops the node, and answers other peers and health checks in its place. */
  async listen(): Promise<void> {
    const { config, keys, answer, whyNotReady, onNotice } = this.#parts;
    const scope = await this.#takePort();
    const listener = await listenForPeers(config.listen, keys.keys, answer);
    const closing = Effect.sync(() => listener.close());
    await runPromise(Scope.addFinalizer(scope, closing));
    const serving = serve(config.observe, waitingPages(whyNotReady), (why) => onNotice(why, "observe"));
    await runPromise(Scope.provide(serving, scope));
    this.#isListening = true;
  }

  async releasePort(): Promise<void> {
    const scope = this.#scope;
    this.#scope = this.#node = undefined;
    this.#isListening = false;
    if (scope !== undefined) await runPromise(Scope.close(scope, Exit.void));
  }

  async #takePort(): Promise<Scope.Closeable> {
    await this.releasePort();
    return (this.#scope = Scope.makeUnsafe());
  }

  #nodeConfig(own: OwnPlace, founders: readonly Founder[], node: number): NodeConfig {
    const { config, folder, keys } = this.#parts;
    return nodeConfigOf(config, {
      founders,
      node,
      advertise: own.address,
      data: folder.folderOf(node),
      tls: keys.files,
    });
  }
}
