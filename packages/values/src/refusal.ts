/** Says where a value has a part that is not plain data. The path is searched only then, so other values pay nothing for it. */
import { exactKindOf, type NotPlain } from "./exact-data.ts";
import { isObject, itemsOf } from "./plain-data.ts";

export type Place = readonly [path: string, value: unknown];

/** A path keeps only its end. */
const maxPathLength = 200;

/** @param isSearched false for an object that cannot contain the part */
export function refusalOf(
  { message, value }: NotPlain,
  places: readonly Place[],
  isSearched: (object: object) => boolean = () => true,
): TypeError {
  const path = pathTo(value, places, isSearched);
  const plain = "plain objects, arrays, maps, sets, dates, Buffers, Uint8Arrays and primitives other than symbols";
  return new TypeError(`${message} cannot be stored or sent${path === undefined ? "" : `, at ${path}`}; use ${plain}`);
}

function pathTo(part: unknown, places: readonly Place[], isSearched: (object: object) => boolean): string | undefined {
  const paths = new Map(places.map(([path, value]) => [value, path]));
  for (const [each, path] of paths) {
    if (paths.has(part)) break;
    const kind = isObject(each) && isSearched(each) ? exactKindOf(each) : undefined;
    if (!isObject(each) || kind === undefined || kind === "date" || kind === "bytes") continue;
    const items = itemsOf(each, kind);
    const hasKeys = kind !== "array" && kind !== "set";
    items.forEach((item, at) => {
      if ((item !== part && !isObject(item)) || paths.has(item)) return;
      const segment = !hasKeys ? segmentOf(at) : at % 2 === 1 ? segmentOf(items[at - 1]) : ".keys()";
      paths.set(item, (path + segment).slice(-maxPathLength));
    });
  }
  return paths.get(part);
}

export function segmentOf(key: unknown): string {
  if (typeof key === "string") return /^[a-z_$][\w$]*$/i.test(key) ? `.${key}` : `[${JSON.stringify(key)}]`;
  return typeof key === "number" ? `[${key}]` : "[…]";
}
