/**
 * The URLs at which the nodes serve clients of etcd. A check of all members must also try one that is down, so nodes tell each other
 * all URLs that they know, and keep them in their folders. Unlike the log, this works with every protocol, and without a majority.
 */
import { KnownPlaces } from "./known-places.ts";

const maxUrlLength = 300;

export class ClientUrls {
  readonly #node: number;
  readonly #file: KnownPlaces;
  readonly #urls: Map<number, string>;

  /** @param own undefined if this node serves no clients of etcd */
  constructor(folder: string, node: number, own: string | undefined) {
    this.#node = node;
    this.#file = new KnownPlaces(folder, "client-urls");
    this.#urls = urlsIn(this.#file.read());
    this.#set(node, own);
  }

  get all(): Readonly<Record<number, string>> {
    return Object.fromEntries(this.#urls);
  }

  /**
   * Takes the report of another node, which may be out of date except about itself. Returns whether a URL has changed.
   *
   * @param nodes those that this node knows; others are forgotten
   */
  hear(sender: number, said: unknown, nodes: readonly number[]): boolean {
    const before = JSON.stringify(this.all);
    const heard = urlsIn(said);
    for (const node of this.#urls.keys()) if (node !== this.#node && !nodes.includes(node)) this.#urls.delete(node);
    for (const node of nodes) {
      if (node === sender || (node !== this.#node && !this.#urls.has(node))) this.#set(node, heard.get(node));
    }
    const hasChanged = JSON.stringify(this.all) !== before;
    if (hasChanged) this.#file.keep(this.all);
    return hasChanged;
  }

  #set(node: number, url: string | undefined): void {
    if (url === undefined) this.#urls.delete(node);
    else this.#urls.set(node, url);
  }
}

/** The valid entries of a list that comes from outside. */
function urlsIn(said: unknown): Map<number, string> {
  const urls = new Map<number, string>();
  for (const [node, url] of Object.entries(said ?? {})) {
    if (typeof url === "string" && url.length <= maxUrlLength && URL.canParse(url)) urls.set(Number(node), url);
  }
  return urls;
}
