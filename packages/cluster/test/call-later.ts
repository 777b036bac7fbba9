/** A second module of a user's machine. After its `await`, a stack no longer names the machine's module. */
export async function callLater(call: () => void): Promise<void> {
  await Promise.resolve();
  call();
}
