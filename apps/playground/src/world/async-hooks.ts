/** The part of `node:async_hooks` that workers of jobs need. A browser has no contexts to keep apart. */
export class AsyncResource {
  runInAsyncScope<Result>(perform: () => Result): Result {
    return perform();
  }
}
