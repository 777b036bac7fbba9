/**
 * Makes `console.log` show a draft with its changes. Node looks at the target of a proxy without its traps, and at the internal entries of
 * a map or set. So the targets and prototypes of views give it a copy.
 */
import { fill, itemsOf, kindOf, newContainer, type ContainerKind } from "@synod/values/internal";

/** The last copy of each view. With a new copy each time, Node would not notice a cycle. */
const copies = new WeakMap<object, { readonly items: readonly unknown[]; readonly copy: object }>();

export function shownAsCopy<Holder extends object>(holder: Holder): Holder {
  return Object.defineProperty(holder, Symbol.for("nodejs.util.inspect.custom"), { value: copyOf, configurable: true });
}

/** `console.dir`, `assert` and debuggers still show the target itself, which must not look like an empty part of the state. */
export function newTarget<Target extends object>(empty: Target): Target {
  return Object.assign(shownAsCopy(empty), { draft: "use console.log to see this part of the state" });
}

function copyOf(this: object): object {
  const kind = kindOf(this) as ContainerKind;
  const items = itemsOf(this, kind);
  const last = copies.get(this);
  if (last?.items.length === items.length && items.every((item, at) => Object.is(item, last.items[at])))
    return last.copy;
  const copy = newContainer(kind);
  let at = 0;
  fill(copy, items.length, () => items[at++]);
  copies.set(this, { items, copy });
  return copy;
}
