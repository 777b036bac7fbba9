import { Session } from "node:inspector/promises";
import { setImmediate } from "node:timers/promises";

/** Collects all garbage, and counts the objects that are left. */
export async function countAlive(objects: readonly WeakRef<object>[]): Promise<number> {
  // A weak reference keeps its object for the rest of the turn in which it is used.
  await setImmediate();
  const inspector = new Session();
  inspector.connect();
  await inspector.post("HeapProfiler.collectGarbage");
  await setImmediate();
  inspector.disconnect();
  return objects.filter((each) => each.deref() !== undefined).length;
}
