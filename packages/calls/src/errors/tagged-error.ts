/** The base of errors that Effect can tell apart by their `_tag`. */
import * as Data from "effect/Data";

/** Effect's errors print only their fields. These print like any other, with message, stack and cause. */
export const TaggedError: typeof Data.TaggedError = (tag) => {
  const Base = Data.TaggedError(tag);
  Object.defineProperty(Base.prototype, Symbol.for("nodejs.util.inspect.custom"), { value: undefined, writable: true });
  return Base;
};
