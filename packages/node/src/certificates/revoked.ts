/** The revoked keys of a node, for the parts of its process that have connections of their own. */
export class RevokedOfNode {
  readonly #followers = new Set<(keys: readonly string[]) => void>();
  #keys: readonly string[] = [];

  get keys(): readonly string[] {
    return this.#keys;
  }

  readonly set = (keys: readonly string[]): void => {
    this.#keys = keys;
    for (const follower of this.#followers) follower(keys);
  };

  /** Calls back with all keys now, and whenever there are more. The result ends that. */
  follow(follower: (keys: readonly string[]) => void): () => void {
    this.#followers.add(follower);
    follower(this.#keys);
    return () => void this.#followers.delete(follower);
  }
}
