/**
 * Calls to the store of an earlier release. Such a store refuses what it does not know, and nothing has changed then. The
 * client makes the store current if all members support that, and repeats the call. A new cluster never gets here.
 */
import {
  encodeBegin,
  encodeRange,
  LimitError,
  readOk,
  readRangePage,
  revisionsAbility,
  StoreError,
} from "@synod/machines";
import { limits } from "@synod/protocol";
import { encodeStatus, encodeUpgrade, readStatus, storeFormat, type StoreStatus } from "@synod/store/internal";
import type { CallOptions, QueryOptions } from "../base/admission.ts";
import { CommandRefused, NotPermitted } from "../errors.ts";
import { NotAnswered } from "../remote/errors.ts";
import type { Connection } from "../session/connection.ts";

/** Resolves if all members have the ability, and rejects with a StoreError or NotAnswered otherwise. */
export type MembersKnow = (ability: string) => Promise<void>;

/** How often a client of an earlier store asks whether it has become current, in milliseconds. */
const askAgainMs = 2000;

const unknownStatus = {
  isCurrent: false,
  revision: 0,
  compacted: 0,
  sizeBytes: 0,
  historyBytes: 0,
  quotaBytes: 0,
  isFull: false,
};

export class EarlierStore {
  readonly #connection: Connection;
  /** Undefined if all nodes are in this process. */
  readonly #membersKnow: MembersKnow | undefined;
  /** What the store was when it was last asked. A current store stays current. */
  #isCurrent: boolean | undefined;
  #askedAt = 0;
  #isUpgrading = false;

  constructor(connection: Connection, membersKnow: MembersKnow | undefined) {
    this.#connection = connection;
    this.#membersKnow = membersKnow && shared(membersKnow);
  }

  /** Whether the store is known to be an earlier one. It is asked again in the background, so that calls keep their order. */
  get isEarlier(): boolean {
    if (this.#isCurrent !== false) return false;
    const now = this.#connection.time.now();
    if (now - this.#askedAt < askAgainMs) return true;
    this.#askedAt = now;
    // The next call asks again. It reports the failure itself if the cluster does not answer.
    this.status().catch(() => undefined);
    return true;
  }

  /** Whether the store is known to be current. */
  get isCurrent(): boolean {
    return this.#isCurrent === true;
  }

  /** The store has answered a call that only a current one knows. */
  noteCurrent(): void {
    this.#isCurrent = true;
  }

  async status(options?: QueryOptions): Promise<StoreStatus> {
    const status = await this.#connection.session
      .query(encodeStatus, readStatus, options)
      .catch((failure: unknown) => this.#statusOfEarlierNode(failure, options));
    this.#isCurrent ||= status.isCurrent;
    this.#askedAt = this.#connection.time.now();
    return status;
  }

  /** Makes the store current if all members support that. Resolves with whether it is. */
  async upgrade(options?: CallOptions): Promise<boolean> {
    if (this.#isCurrent === true || (await this.status({ ...options, staleMs: 0 })).isCurrent) return true;
    try {
      await this.#membersKnow?.(storeFormat);
      await this.#connection.session.command(encodeUpgrade, readOk, options);
    } catch (failure) {
      if ([StoreError, NotAnswered, NotPermitted].some((Kind) => failure instanceof Kind)) return false;
      throw failure;
    }
    return (this.#isCurrent = true);
  }

  /** For callers that wait for the effect with their own deadlines, and learn from the nodes why it has not come. */
  upgradeInBackground(): void {
    if (this.#isUpgrading) return;
    this.#isUpgrading = true;
    const end = (): void => void (this.#isUpgrading = false);
    this.upgrade().then(end, end);
  }

  /**
   * Makes a call, and repeats it once if an earlier store may have refused it.
   *
   * @param call gets the options of the attempt
   * @param needs `revisions` if a store that has them serves the call in some way
   */
  run<Answer, Options extends QueryOptions>(
    call: (options: Options | undefined) => Promise<Answer>,
    options: Options | undefined,
    needs: "revisions" | "current",
  ): Promise<Answer> {
    if (this.#isCurrent === true || !this.#connection.hasRevisions) return call(options);
    return call(options).catch(async (failure: unknown) => {
      if (!mayBeOfEarlierStore(failure)) throw failure;
      await this.#prepare(needs, options);
      // A replica that is behind may still have the earlier store.
      return call(options && { ...options, staleMs: 0 });
    });
  }

  async #prepare(needs: "revisions" | "current", options: CallOptions | undefined): Promise<void> {
    const { isCurrent, revision } = await this.status({ ...options, staleMs: 0 });
    // Asking all members takes long if one is down, so a store that is good enough stays as it is.
    const isEnough = revision > 0 && needs === "revisions" && this.#membersKnow !== undefined;
    if (isCurrent || isEnough || (await this.upgrade(options)) || revision > 0) return;
    await this.#membersKnow?.(revisionsAbility);
    await this.#connection.session.command(encodeBegin, readOk, options);
  }

  /** A node of an earlier release does not know the query for the status. */
  async #statusOfEarlierNode(failure: unknown, options: QueryOptions | undefined): Promise<StoreStatus> {
    if (!(failure instanceof CommandRefused)) throw failure;
    const nothing = { key: new Uint8Array(0), countOnly: true };
    try {
      const { revision } = await this.#connection.session.query(
        (query) => encodeRange(query, nothing),
        readRangePage,
        options,
      );
      return { ...unknownStatus, revision, imported: undefined };
    } catch (second) {
      if (!mayBeOfEarlierStore(second)) throw second;
      return { ...unknownStatus, imported: undefined };
    }
  }
}

/** Thousands of first calls must not each ask all members. */
function shared(membersKnow: MembersKnow): MembersKnow {
  const underWay = new Map<string, Promise<void>>();
  return (ability) => {
    const asking = underWay.get(ability) ?? membersKnow(ability).finally(() => underWay.delete(ability));
    underWay.set(ability, asking);
    return asking;
  };
}

export function mayBeOfEarlierStore(failure: unknown): boolean {
  if (failure instanceof StoreError) return failure.reason === "noRevisions";
  if (failure instanceof LimitError) return failure.limitBytes === limits.storedBytes;
  return failure instanceof CommandRefused && failure.outcome === "refused";
}

/** Whether an earlier store may refuse a write for its size. A character has up to 3 bytes. */
export function mayBeTooLarge(key: string | Uint8Array | undefined, value?: string | Uint8Array): boolean {
  return 3 * (key?.length ?? 0) > limits.keyBytes || 3 * (value?.length ?? 0) > limits.storedBytes;
}
