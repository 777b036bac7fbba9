/**
 * The last write to each part of the state, by name. Finding the writes since a slot to all names with a given
 * beginning takes time in proportion to the result, however much else was written.
 *
 * It is a treap (Aragon and Seidel, *Randomized search trees*, 1989), in which each branch knows the latest write in
 * it.
 */
export interface LastWrite {
  /** The name of the part. */
  readonly part: string;
  readonly slot: number;
}

interface Branch {
  readonly part: string;
  slot: number;
  /** The latest slot of all in this branch. */
  latest: number;
  readonly priority: number;
  left: Branch | undefined;
  right: Branch | undefined;
}

export class LastWrites {
  #root: Branch | undefined;
  #added = 0;
  /** The slot that `#addTo` has overwritten during the present `add`. */
  #replacedSlot: number | undefined;

  /** Adds a write that comes after all others. Returns the slot of the part's write before it, if there is one. */
  add(part: string, slot: number): number | undefined {
    this.#replacedSlot = undefined;
    this.#root = this.#addTo(this.#root, part, slot);
    return this.#replacedSlot;
  }

  clear(): void {
    this.#root = undefined;
  }

  /** The last write to each part whose name begins with `beginning`, from a slot on, in the order of the writes. */
  find(beginning: string, slot: number): readonly LastWrite[] {
    const found: LastWrite[] = [];
    collect(this.#root, beginning, slot, found);
    return found.sort((one, other) => one.slot - other.slot);
  }

  #addTo(branch: Branch | undefined, part: string, slot: number): Branch {
    if (branch === undefined) {
      this.#added += 1;
      return { part, slot, latest: slot, priority: scatter(this.#added), left: undefined, right: undefined };
    }
    if (part === branch.part) {
      this.#replacedSlot = branch.slot;
      branch.slot = slot;
    } else if (part < branch.part) {
      const left = this.#addTo(branch.left, part, slot);
      branch.left = left;
      if (left.priority > branch.priority) {
        branch.left = left.right;
        left.right = branch;
        return measured(branch, left);
      }
    } else {
      const right = this.#addTo(branch.right, part, slot);
      branch.right = right;
      if (right.priority > branch.priority) {
        branch.right = right.left;
        right.left = branch;
        return measured(branch, right);
      }
    }
    branch.latest = slot;
    return branch;
  }
}

/** Updates `latest` of each branch. A parent must come after its children. */
function measured(...branches: readonly [Branch, ...Branch[]]): Branch {
  let [last] = branches;
  for (const branch of branches) {
    branch.latest = Math.max(branch.slot, branch.left?.latest ?? 0, branch.right?.latest ?? 0);
    last = branch;
  }
  return last;
}

function collect(branch: Branch | undefined, beginning: string, slot: number, found: LastWrite[]): void {
  if (branch === undefined || branch.latest < slot) return;
  const { part } = branch;
  const isWithin = part.startsWith(beginning);
  if (isWithin || part > beginning) collect(branch.left, beginning, slot, found);
  if (isWithin && branch.slot >= slot) found.push(branch);
  if (isWithin || part < beginning) collect(branch.right, beginning, slot, found);
}

/** A number that looks random, as the shape of the tree needs it: the last step of MurmurHash3. */
function scatter(count: number): number {
  let mixed = count;
  mixed = Math.imul(mixed ^ (mixed >>> 16), 0x85ebca6b);
  mixed = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2ae35);
  return (mixed ^ (mixed >>> 16)) >>> 0;
}
