import type { TlsKeys } from "./sockets.ts";

/** Keys that can be replaced while connections use them. */
export class RenewableKeys implements TlsKeys {
  authority = "";
  certificate: string | undefined;
  key: string | undefined;
  crl: TlsKeys["crl"];
  readonly #watchers = new Set<(keys: TlsKeys) => void>();

  constructor(keys: TlsKeys) {
    this.renew(keys);
  }

  /** Returns whether the keys have changed. */
  renew(keys: TlsKeys): boolean {
    const changed = (["authority", "certificate", "key", "crl"] as const).filter((name) => keys[name] !== this[name]);
    if (changed.length === 0) return false;
    for (const name of changed) Object.assign(this, { [name]: keys[name] });
    for (const watcher of this.#watchers) watcher(this);
    return true;
  }

  watch(renewed: (keys: TlsKeys) => void): () => void {
    this.#watchers.add(renewed);
    return () => void this.#watchers.delete(renewed);
  }
}
