/** Loads SQLite without the warning that it is experimental in Node 22. */
export function loadSqlite(): typeof import("node:sqlite") {
  const { emitWarning } = process;
  process.emitWarning = () => undefined;
  try {
    const sqlite: typeof import("node:sqlite") | undefined = process.getBuiltinModule("node:sqlite");
    if (sqlite === undefined)
      throw new Error("this Node was built without node:sqlite, which Synod needs for its data folders");
    return sqlite;
  } finally {
    process.emitWarning = emitWarning;
  }
}
