/** The key-value store on a disk without room for snapshots. Worker threads import this module, and so change their own `node:fs`. */
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { basename, dirname } from "node:path";
import { isMainThread } from "node:worker_threads";

const { openSync } = fs;

fs.openSync = (path, flags, mode) => {
  // The main thread imports this module too, and later runs other tests.
  if (isMainThread || basename(dirname(String(path))) !== "snapshots") return openSync(path, flags, mode);
  throw Object.assign(new Error("no space left on device"), { code: "ENOSPC" });
};
syncBuiltinESMExports();

export { newKeyValueMachine } from "@synod/store";
