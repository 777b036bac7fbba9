/**
 * Lets only one call of `make` run at a time, so that a flood of callers costs little. Those that arrive meanwhile share the
 * result of the next call. So no result is older than the request for it.
 */
export function sharingResults<Result>(make: () => Promise<Result>): () => Promise<Result> {
  let ended: Promise<unknown> = Promise.resolve();
  let next: Promise<Result> | undefined;
  return () => {
    if (next !== undefined) return next;
    next = ended.then(() => {
      next = undefined;
      return make();
    });
    ended = Promise.allSettled([next]);
    return next;
  };
}
