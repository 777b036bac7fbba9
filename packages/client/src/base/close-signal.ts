/** Tells work that waits for long that its client has closed. Most clients have no such work, and so get no signal. */
const closings = new WeakMap<object, AbortController>();

export function closeSignalOf(client: { readonly isClosed: boolean }): AbortSignal {
  if (client.isClosed) return AbortSignal.abort();
  const closing = closings.get(client) ?? new AbortController();
  closings.set(client, closing);
  return closing.signal;
}

export function signalClose(client: object): void {
  closings.get(client)?.abort();
}
