/** Converts each item as it is read. An async generator would cost a short stream more than its call of the store. */
export function mapped<From, To>(all: AsyncIterable<From>, map: (one: From) => To): AsyncIterable<To> {
  const convert = (next: IteratorResult<From>): IteratorResult<To> =>
    next.done === true ? next : { done: false, value: map(next.value) };
  return {
    [Symbol.asyncIterator]: () => {
      const items = all[Symbol.asyncIterator]();
      return { next: () => items.next().then(convert) };
    },
  };
}
