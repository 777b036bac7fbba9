/** The machine of runs with a table. Its versions add, fill and drop indexes, and convert rows, while calls go on. */
import { defineMachine, table } from "@synod/machines/internal";
import type { Index, MachineDefinition, ReadonlyTable, RowPage, Table } from "@synod/machines/internal";
import type { NextCall } from "./calls.ts";

interface Item {
  readonly id: number;
  readonly code: string | undefined;
  readonly shelf: string;
  readonly price: number;
}

const shelves = ["", "a", "ab", "é"];
const lastId = 30;

const byShelf = ["shelf", "price"] as const;
const byPrice = ["price"] as const;
const keys = { key: "id", unique: { byCode: ["code"] } } as const;
const firstItems = table<Item>()({ ...keys, indexes: { byShelf } });

interface Depot<Items> {
  readonly items: Items & { readonly byPrice?: Index<Readonly<Item>, [number]> };
  /** It must change together with the rows. */
  stocked: number;
}

type Written = Depot<Table<typeof firstItems>>;
type Read = Depot<ReadonlyTable<typeof firstItems>>;

const common = {
  name: "depot",
  initial: () => ({ stocked: 0 }),
  commands: {
    /** A later row may undo the earlier ones. */
    stock(state: Written, all: readonly Item[]) {
      state.stocked += all.length;
      return show(all.map((item) => state.items.insert(item)));
    },
    put: ({ items }: Written, item: Item) => items.put(item),
    change: ({ items }: Written, { id, ...fields }: Partial<Item> & Pick<Item, "id">) => items.update(id, fields),
    remove: ({ items }: Written, id: number) => items.delete(id),
    /** Each cursor names a row that has moved. */
    move({ items }: Written, { from, to }: { readonly from: string; readonly to: string }) {
      const pages = pagesOf((after) => {
        const page = items.byShelf.page([from], { limit: 2, after });
        for (const { id } of page.rows) items.update(id, { shelf: to });
        return page;
      });
      return `${pages} ${items.byShelf.count([to])}`;
    },
  },
  queries: {
    byCode: ({ items }: Read, code: string) => items.byCode.get(code),
    onShelf: ({ items }: Read, { shelf, ...range }: { shelf: string; from: number; reverse: boolean }) =>
      pagesOf((after) => items.byShelf.page([shelf], { ...range, limit: 3, after })),
    cheap: ({ items }: Read, to: number) =>
      pagesOf((after) => (items.byPrice ?? items).page([], { to, limit: 4, after })),
    all: ({ items, stocked }: Read) => `${stocked} ${show(items.rows())} ${show(items.byCode.rows())}`,
    /** Many writes leave what it reads as it is. */
    counts: ({ items }: Read) => `${items.byShelf.count(["a"])} ${(items.byPrice ?? items).count([], { to: 0 })}`,
  },
};

function pagesOf(pageAfter: (after: string | undefined) => RowPage<Item>): string {
  let page = pageAfter(undefined);
  const pages = [show(page.rows)];
  while (page.next !== undefined) pages.push(show((page = pageAfter(page.next)).rows));
  return pages.join(" | ");
}

function show(items: Iterable<Item>): string {
  return Array.from(items, ({ id, code, shelf, price }) => `${id}/${code ?? ""}/${shelf}/${price}`).join();
}

export const depot = defineMachine(import.meta, { ...common, version: 1, tables: { items: firstItems } });

const later = { ...common, migrate: ({ stocked }: { stocked: number }, from: number) => ({ stocked: stocked + from }) };
const migrate = { 3: { price: ({ price }: Item) => 1 - price } };

/** All versions in order. */
export const depots: readonly MachineDefinition[] = [
  depot,
  defineMachine(import.meta, {
    ...later,
    version: 2,
    tables: { items: table<Item>()({ ...keys, indexes: { byShelf, byPrice } }) },
  }),
  defineMachine(import.meta, {
    ...later,
    version: 3,
    tables: { items: table<Item>()({ ...keys, indexes: { byShelf, byPrice }, migrate }) },
  }),
  defineMachine(import.meta, {
    ...later,
    version: 4,
    tables: { items: table<Item>()({ ...keys, indexes: { byShelf }, migrate }) },
  }),
];

export const depotCalls: NextCall<typeof depot> = (machine, random) => {
  const id = (): number => random.integer(-5, lastId);
  const code = (): string => `c${id()}`;
  const shelf = (): string => random.pick(shelves);
  const price = (): number => random.integer(-4, 8) / 2;
  const item = (): Item => ({
    id: id(),
    code: random.chance(0.3) ? undefined : code(),
    shelf: shelf(),
    price: price(),
  });
  return random.pick([
    () => machine.stock(Array.from({ length: random.integer(1, 3) }, item)),
    () => machine.put(item()),
    () => machine.put(item()),
    () => machine.change({ id: id(), ...random.pick([{ code: code() }, { price: price() }]) }),
    () => (random.chance(0.3) ? machine.move({ from: shelf(), to: shelf() }) : machine.remove(id())),
    () => machine.onShelf({ shelf: shelf(), from: price(), reverse: random.chance(0.5) }),
    () => (random.chance(0.5) ? machine.cheap(price()) : machine.byCode(code())),
    () => (random.chance(0.5) ? machine.all() : machine.counts()),
  ])();
};
