/**
 * The rules of leases. A lease without keys ends without a revision, so the order of revisions does not say when. But
 * each lease ends once: every sign that it exists must be before every sign that it has ended.
 */
import { Violation } from "./violation.ts";

interface Life {
  readonly ttlSeconds: number;
  /** The lease must not expire before this time. */
  expires: number;
  /** When the first call began that may have revoked it. */
  revoked: number;
  /** It existed at this time or later, and in this revision. */
  readonly existed: { time: number; revision: number };
  /** It had ended at this time, and gives no key to a later revision. */
  readonly ended: { time: number; revision: number };
}

export class Leases {
  readonly #lives = new Map<bigint, Life>();

  granted(id: bigint, ttlSeconds: number, began: number): void {
    const existed = { time: began, revision: 0 };
    const ended = { time: Infinity, revision: Infinity };
    this.#lives.set(id, { ttlSeconds, expires: began + ttlSeconds * 1e6, revoked: Infinity, existed, ended });
  }

  renewed(id: bigint, began: number): void {
    this.#learn(id, (life) => (life.expires = Math.max(life.expires, began + life.ttlSeconds * 1e6)));
    this.existed(id, began);
  }

  mayBeRevoked(id: bigint, began: number): void {
    this.#learn(id, (life) => (life.revoked = Math.min(life.revoked, began)));
  }

  existed(id: bigint, time: number, revision = 0): void {
    this.#learn(id, ({ existed }) => {
      existed.time = Math.max(existed.time, time);
      existed.revision = Math.max(existed.revision, revision);
    });
  }

  ended(id: bigint, time: number, revision: number): void {
    this.#learn(id, ({ ended }) => {
      ended.time = Math.min(ended.time, time);
      ended.revision = Math.min(ended.revision, revision);
    });
  }

  /** Forgets the leases that had ended before this time, and returns their ids. */
  forget(time: number): readonly bigint[] {
    const ids = [...this.#lives].filter(([, { ended }]) => ended.time < time).map(([id]) => id);
    for (const id of ids) this.#lives.delete(id);
    return ids;
  }

  /** @throws Violation */
  #learn(id: bigint, change: (life: Life) => void): void {
    const life = this.#lives.get(id);
    if (life === undefined) return;
    change(life);
    const { existed, ended, expires, revoked } = life;
    if (existed.time > ended.time || existed.revision > ended.revision) {
      throw new Violation(`lease ${id} exists after it has ended`, { existed, ended });
    }
    if (ended.time < Math.min(expires, revoked)) {
      throw new Violation(`lease ${id} has ended ${(expires - ended.time) / 1000} ms too early, and was not revoked`, {
        ended,
      });
    }
  }
}
