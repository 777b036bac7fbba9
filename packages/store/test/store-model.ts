/**
 * The store with revisions as simply as possible: it copies all keys for each revision.
 */
import type {
  Comparison,
  KeyChange,
  KeyRange,
  KeyRecord,
  Operation,
  OperationReply,
  RangeReply,
  RangeRequest,
  Transaction,
  TransactionReply,
} from "../src/internal.ts";

type State = ReadonlyMap<string, KeyRecord>;

const bytes = (text: string): Uint8Array<ArrayBuffer> => new Uint8Array(Buffer.from(text, "latin1"));
const text = (given: Uint8Array): string => Buffer.from(given).toString("latin1");

export class StoreModel {
  /** All revisions. The last one may be unfinished. */
  readonly #states = new Map<number, State>();
  /** The last renewal of each lease. */
  readonly leases = new Map<bigint, number>();
  renewals = 0;
  revision: number;

  constructor(first: number, records: readonly KeyRecord[] = []) {
    this.revision = first;
    this.#states.set(first, new Map(records.map((record) => [text(record.key), record])));
  }

  get now(): State {
    return this.#states.get(this.revision) ?? new Map();
  }

  /** The changes of a revision, in the order of the keys. */
  changesOf(revision: number, range: KeyRange): (KeyChange & { readonly revision: number })[] {
    const [before, after] = [this.#states.get(revision - 1), this.#states.get(revision)];
    if (before === undefined || after === undefined) return [];
    const [was, is] = [before, after].map(
      (state) => new Map(within(state, range).map((each) => [text(each.key), each])),
    );
    return [...new Set([...(was?.keys() ?? []), ...(is?.keys() ?? [])])].sort().flatMap((key) => {
      const [previous, record] = [was?.get(key), is?.get(key)];
      if (previous === record) return [];
      const deleted = {
        key: bytes(key),
        value: bytes(""),
        createRevision: 0,
        modRevision: revision,
        version: 0,
        lease: 0n,
      };
      const kind = record === undefined ? ("delete" as const) : ("put" as const);
      return [{ revision, kind, record: record ?? deleted, ...(previous && { previous }) }];
    });
  }

  /** Ends a lease. Returns the revision after it. */
  end(id: bigint): number {
    this.leases.delete(id);
    const next = new Map([...this.now].filter(([, { lease }]) => lease !== id));
    if (next.size < this.now.size) this.#states.set((this.revision += 1), next);
    return this.revision;
  }

  transact(transaction: Transaction): TransactionReply {
    const next = new Map(this.now);
    const before = this.now;
    const choose = ({ compare }: Transaction): boolean => compare.every((each) => holds(before, each));
    let wrote = false;
    const write = (): number => {
      wrote = true;
      return this.revision + 1;
    };
    const run = (chosen: Transaction): TransactionReply => {
      const succeeded = choose(chosen);
      const replies = (succeeded ? chosen.success : chosen.failure).map(one);
      return { revision: this.revision + (wrote ? 1 : 0), succeeded, replies };
    };
    const one = (operation: Operation): OperationReply => {
      switch (operation.kind) {
        case "put": {
          const { key, lease = 0n, previous, keepValue, keepLease } = operation;
          const held = next.get(text(key));
          const modRevision = write();
          next.set(text(key), {
            key: new Uint8Array(key),
            value: new Uint8Array(keepValue === true && held !== undefined ? held.value : operation.value),
            createRevision: held?.createRevision ?? modRevision,
            modRevision,
            version: (held?.version ?? 0) + 1,
            lease: keepLease === true && held !== undefined ? held.lease : lease,
          });
          return { kind: "put", previous: previous === true ? held : undefined };
        }
        case "delete": {
          const found = within(next, operation);
          for (const record of found) {
            write();
            next.delete(text(record.key));
          }
          return { kind: "delete", deleted: found.length, previous: operation.previous === true ? found : [] };
        }
        case "range":
          return { kind: "range", ...this.#read(next, operation, this.revision + (wrote ? 1 : 0)) };
        case "transaction":
          return { kind: "transaction", ...run(operation.transaction) };
      }
    };
    const reply = run(transaction);
    if (wrote) this.#states.set((this.revision += 1), next);
    return reply;
  }

  range(request: RangeRequest): RangeReply {
    return this.#read(this.now, request, this.revision);
  }

  #read(now: State, request: RangeRequest, revision: number): RangeReply {
    const asked = request.revision ?? 0;
    const found = within(asked === 0 || asked === revision ? now : (this.#states.get(asked) ?? now), request);
    const { limit = 0, order, keysOnly, countOnly } = request;
    if (countOnly === true) return { revision, count: found.length, more: false, records: [] };
    const wanted = found.filter(
      ({ modRevision, createRevision }) =>
        modRevision >= (request.minModRevision ?? 0) &&
        modRevision <= (request.maxModRevision || Infinity) &&
        createRevision >= (request.minCreateRevision ?? 0) &&
        createRevision <= (request.maxCreateRevision || Infinity),
    );
    const sign = order?.descending === true ? -1 : 1;
    const by = order?.by ?? "key";
    wanted.sort((one, other) => {
      if (by === "key" || by === "value") return sign * Buffer.compare(one[by], other[by]);
      return sign * (one[by] - other[by]);
    });
    const records = limit > 0 ? wanted.slice(0, limit) : wanted;
    const shown = keysOnly === true ? records.map((record) => ({ ...record, value: new Uint8Array(0) })) : records;
    return { revision, count: found.length, more: records.length < wanted.length, records: shown };
  }
}

function within(state: State, { key, end }: KeyRange): KeyRecord[] {
  const [start, behind] = [text(key), end && text(end)];
  return [...state]
    .filter(([name]) => (behind === undefined ? name === start : name >= start && (behind === "\0" || name < behind)))
    .sort(([one], [other]) => (one < other ? -1 : 1))
    .map(([, record]) => record);
}

function holds(state: State, comparison: Comparison): boolean {
  const { target, is, operand } = comparison;
  const found = within(state, comparison);
  const related = (difference: number): boolean =>
    ({ equal: difference === 0, notEqual: difference !== 0, greater: difference > 0, less: difference < 0 })[is];
  if (typeof operand === "object") {
    return found.length > 0 && found.every(({ value }) => related(Buffer.compare(value, operand)));
  }
  const numbers = found.length === 0 ? [0] : found.map((record) => Number(record[target as "version"]));
  return numbers.every((held) => related(held - Number(operand)));
}

export { bytes, text };
