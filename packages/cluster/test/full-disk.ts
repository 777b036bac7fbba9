// The key-value store on a disk that is full while a folder contains a file named `full`. Worker threads import this
// module, and its replacements in `node:fs` apply to all roles of a thread.
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";

const { writeSync } = fs;
const sign = process.env["FULL_DISK_SIGN"] ?? "";

function fullWriteSync(...write: Parameters<typeof writeSync>): number {
  if (fs.existsSync(sign)) throw Object.assign(new Error("no space left on device"), { code: "ENOSPC" });
  return writeSync(...write);
}

fs.writeSync = fullWriteSync as typeof writeSync;
syncBuiltinESMExports();

export { newKeyValueMachine } from "@synod/store";
