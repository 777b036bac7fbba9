/** Decides which nodes a client works with: those of one cluster, and of one generation of it. */
import { Refused, type Gate, type Peer, type TlsKeys, type Welcome } from "@synod/transports/network";
import { checkNode, readKnown, type Known } from "./welcome.ts";

export interface ClientGateOptions {
  readonly tls: TlsKeys | undefined;
  readonly token: string | undefined;
  /** By default, both are those of the first node that answers. */
  readonly cluster?: string | undefined;
  readonly generation: number | undefined;
  /**
   * Nodes that were lost before a recovery may reappear. A user's client changes to a later generation. The client of
   * an old node or peer must not, because it would change the members of the new cluster according to those of the old one.
   */
  readonly keepsGeneration: boolean;
  /** Whether the cluster that is used may still work. A later generation may then be a rehearsal of a restore, with old data. */
  readonly mayWork: () => boolean;
  /** Called when the connected nodes turn out to be of an earlier generation. */
  readonly disconnectAll: (why: string) => void;
  readonly recognised: (welcome: Welcome) => void;
}

export class ClientGate implements Gate {
  readonly #options: ClientGateOptions;
  #known: Known | undefined;
  #generation: number | undefined;

  constructor(options: ClientGateOptions) {
    this.#options = options;
    this.#generation = options.generation;
  }

  /** From the first node that answered. */
  get known(): Known | undefined {
    return this.#known;
  }

  /** The generation of the cluster that is used. Each recovery begins a later one. */
  get generation(): number | undefined {
    return this.#generation;
  }

  introduce(): ReturnType<Gate["introduce"]> {
    return { token: this.#options.token, cluster: this.#known?.cluster ?? this.#options.cluster };
  }

  admit(): never {
    throw new Refused("this is a client");
  }

  recognise(welcome: Welcome, peer: Peer): void {
    const { tls, recognised } = this.#options;
    const known = readKnown(welcome);
    if (tls !== undefined && peer.isLocal !== true) checkNode(welcome, known.cluster, peer, tls);
    if (this.#known !== undefined && known.cluster !== this.#known.cluster) {
      throw new Refused(`it belongs to the cluster ${known.cluster}, and other endpoints to ${this.#known.cluster}`);
    }
    this.#checkGeneration(welcome.about["generation"] ?? 0);
    this.#known ??= known;
    recognised(welcome);
  }

  #checkGeneration(generation: unknown): void {
    if (typeof generation !== "number" || generation === (this.#generation ??= generation)) return;
    const why = "it belongs to the cluster as it was before its recovery";
    if (generation < this.#generation) throw new Refused(why);
    if (this.#options.keepsGeneration) throw new Refused("the cluster was recovered without this node");
    if (this.#options.mayWork())
      throw new Refused("it belongs to a recovered or restored cluster, and the earlier one still answers");
    this.#generation = generation;
    this.#options.disconnectAll(why);
  }
}
