/** A program with a cluster or a peer. It causes the trouble that its first argument names, and then writes. */
import { Cluster } from "@synod/cluster";
import { errorCode } from "@synod/storage/internal";
import assert from "node:assert";
import processes from "node:cluster";
import { once } from "node:events";
import { closeSync, mkdirSync, openSync } from "node:fs";
import { setImmediate } from "node:timers/promises";
import { joinCluster } from "../src/index.ts";

const [trouble = "", address = ""] = process.argv.slice(2);
const patient = { deadlineMs: 60_000 };
const value = "x".repeat(50_000);

/** Takes every file descriptor that becomes free, until the work has ended. */
async function withoutFiles(work: Promise<unknown>): Promise<void> {
  const held: number[] = [];
  const ended = work.then(() => true);
  do {
    try {
      for (;;) held.push(openSync("/dev/null", "r"));
    } catch (failure) {
      if (errorCode(failure) !== "EMFILE") throw failure;
    }
  } while (!(await Promise.race([ended, setImmediate(false)])));
  for (const file of held) closeSync(file);
}

if (trouble === "ports of node:cluster" && processes.isPrimary) {
  // The primary would free a port too late for the peer's next listener.
  processes.on("listening", () => assert.fail("the primary owns a port"));
  const [code] = await once(processes.fork(), "exit");
  process.exit(code);
}

const warned = Promise.withResolvers<void>();
const onNotice = (notice: string): void =>
  void (notice.includes("EMFILE") && /waits|stopped/.test(notice) && warned.resolve());
const peer = { peers: address, listen: address, data: "data", secret: "a secret for this test" };
await using cluster =
  trouble === "files of a cluster" || trouble === "folder"
    ? await Cluster.start({ nodes: 1, data: "data", snapshotBytes: 100_000, segmentBytes: 100_000 })
    : await joinCluster(trouble === "log" ? peer : { ...peer, onNotice });
const client = cluster.client();

async function write(options: { readonly deadlineMs: number }): Promise<void> {
  for (let count = 0; count < 10; count++) await client.put("key", value, options);
}

await client.put("first", "1", patient);
if (trouble === "folder") {
  mkdirSync("other");
  process.chdir("other");
}
// The next file of the log cannot be opened, so a write times out.
if (trouble === "files of a cluster") await withoutFiles(write({ deadlineMs: 4000 }).catch(String));
if (trouble === "files of a peer") await withoutFiles(warned.promise);
await write(patient);
console.log("the last write has succeeded");
process.channel?.unref();
