/**
 * On Windows, a rename fails while another program, such as a virus scanner, has the file open. So it is repeated there. On other
 * systems, the same errors are permanent.
 */
import fs from "node:fs";
import stubborn from "stubborn-fs";

const patience = { timeout: 5000 };

export function renameSync(from: string, to: string): void {
  if (process.platform === "win32") stubborn.retry.renameSync(patience)(from, to);
  else fs.renameSync(from, to);
}

export function rename(from: string, to: string): Promise<void> {
  return process.platform === "win32" ? stubborn.retry.rename(patience)(from, to) : fs.promises.rename(from, to);
}
