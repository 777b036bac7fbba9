/** What all drafts have in common. See `Change`. */

export interface Draft {
  /** What the command gets in place of the original. */
  readonly view: object;
  /**
   * Returns the function that writes the changes to the original and cannot fail; undefined if there are none.
   *
   * @param own returns a value of the command as the state must contain it
   */
  prepare(own: (value: unknown) => unknown): (() => void) | undefined;
}

export interface Drafts {
  /** Returns a value of the state as the command must see it. An object always has the same view. */
  view<Value>(value: Value): Value;
  /** The reverse of `view`. Any other value is returned as it is. */
  original(value: unknown): unknown;
}

/** The traps that objects and arrays share. A snapshot could not restore what they refuse. */
export const sharedTraps: ProxyHandler<object> = { setPrototypeOf: () => false, preventExtensions: () => false };

export function plainProperty(value: unknown): PropertyDescriptor {
  return { value, writable: true, enumerable: true, configurable: true };
}
