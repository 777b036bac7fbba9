/**
 * What `etcdctl` prints, as text files that a person can read: a line that begins with `$` is a command, those with `<` behind it are
 * typed into it, and the rest is what it printed. `LEASE` stands for the lease that was granted last, and `FOLDER` for a
 * new folder.
 */
import { spawn } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

interface Command {
  readonly words: string;
  readonly typed: readonly string[];
  /** Lines that it has printed. */
  readonly lines: number;
}

export function commandsIn(transcript: string): readonly Command[] {
  return transcript
    .split(/^\$ /m)
    .slice(1)
    .map((part) => {
      const [words = "", ...lines] = part.trimEnd().split("\n");
      const typed = lines.filter((line) => /^<( |$)/.test(line)).map((line) => line.slice(2));
      return { words, typed, lines: lines.length - typed.length };
    });
}

/** Runs the commands of a transcript against a server, and returns the result in the same form. */
export async function replay(transcript: string, endpoint: string): Promise<string> {
  let lease = "";
  let replayed = "";
  const folder = mkdtempSync(join(tmpdir(), "synod-etcdctl-"));
  for (const { words, typed, lines: expected } of commandsIn(transcript)) {
    const given = words.replaceAll("LEASE", lease).replaceAll("FOLDER", folder);
    const printed = (await etcdctl(endpoint, given, typed, expected)).replaceAll(folder, "FOLDER");
    lease = /lease ([0-9a-f]{16})/.exec(printed)?.[1] ?? lease;
    const lines = [
      `$ ${words}`,
      ...typed.map((line) => `< ${line}`),
      withoutIds(lease === "" ? printed : printed.replaceAll(lease, "LEASE")),
    ];
    replayed += lines.map((line) => `${line.trimEnd()}\n`).join("");
  }
  rmSync(folder, { recursive: true });
  return replayed;
}

/** These commands run until they are stopped. */
const endless = /^(watch|elect)\b/;

/** @param expected how many lines an endless command prints before it is stopped */
export async function etcdctl(
  endpoint: string,
  words: string,
  typed: readonly string[] = [],
  expected = 0,
): Promise<string> {
  const given = [...words.matchAll(/"([^"]*)"|(\S+)/g)].map(([, quoted, plain]) => quoted ?? plain ?? "");
  const started = spawn("etcdctl", [`--endpoints=${endpoint}`, ...given], {
    // A busy machine takes its time.
    env: { ...process.env, ETCDCTL_API: "3", ETCDCTL_DIAL_TIMEOUT: "60s", ETCDCTL_COMMAND_TIMEOUT: "60s" },
    stdio: ["pipe", "pipe", "pipe"],
  });
  let printed = "";
  let failed = "";
  started.stdout.setEncoding("utf8").on("data", (text: string) => {
    printed += text;
    if (expected > 0 && endless.test(words) && printed.split("\n").length > expected) started.kill("SIGINT");
  });
  started.stderr.setEncoding("utf8").on("data", (text: string) => (failed += text));
  const isOver = new Promise((resolve, reject) => {
    started.on("close", resolve);
    started.on("error", () => reject(new Error("etcdctl does not run: put it on the PATH, or use .ci/etcd")));
  });
  // It may have ended without reading anything.
  started.stdin.on("error", () => undefined);
  started.stdin.write(typed.map((line) => `${line}\n`).join(""));
  // `watch -i` ends with its input.
  if (!endless.test(words)) started.stdin.end();
  await isOver;
  // The log of etcdctl contains attempts and times. The lines after it contain the error.
  const errors = failed.split("\n").filter((line) => line !== "" && !line.startsWith("{"));
  return [printed.trimEnd(), ...errors].filter((part) => part !== "").join("\n");
}

/**
 * Removes what differs between any two servers: the numbers of members and clusters, sizes and times. Snapshots also have
 * different numbers of keys, because those of Synod lack earlier versions.
 */
function withoutIds(printed: string): string {
  return printed
    .replaceAll(
      /"(cluster_id|member_id|raft_term|ID|lease|hash|leader|raftIndex|raftTerm|raftAppliedIndex)":\d+/g,
      '"$1":N',
    )
    .replaceAll(/"(dbSize|dbSizeInUse|id|ttl|totalKey|totalSize)":\d+/g, '"$1":N')
    .replaceAll(
      /"(ClusterID|MemberID|Leader|RaftIndex|RaftTerm|RaftAppliedIndex|DBSize|Hash|ID|Lease|TTL|Keys|Size)" : \d+/g,
      '"$1" : N',
    )
    .replaceAll(/"(version)":"[^"]+"/g, '"$1":"V"')
    .replaceAll(/"(Version)" : "[^"]+"/g, '"$1" : "V"')
    .replaceAll(/took = \S+/g, "took = TIME")
    .replaceAll(/"took":"[^"]+"/g, '"took":"TIME"')
    .replaceAll(/127\.0\.0\.1:\d+/g, "ADDRESS")
    .replaceAll(/^[0-9a-f]{12,16}, started/gm, "ID, started")
    .replaceAll(
      /^(ADDRESS, )[0-9a-f]{12,16}, [\d.]+, [\d.]+ [kM]?B, (.*, )\d+, \d+, \d+,/gm,
      "$1ID, VERSION, SIZE, $2TERM, INDEX, INDEX,",
    )
    .replaceAll(/^leader\/[0-9a-f]+$/gm, "leader/LEASE")
    .replaceAll(/remaining\(\d+s\)/g, "remaining(TIME)")
    .replaceAll(/^[|+].*$/gm, withoutWidths);
}

/** A row of a table, whose columns are as wide as the numbers in them. */
function withoutWidths(row: string): string {
  const cells = row.replaceAll(/-{2,}/g, "-").replaceAll(/ {2,}/g, " ");
  return cells.replaceAll(/\| ([0-9a-f]+|\d+\.\d+\.\d+|[\d.]+ [kM]?B|[\d.]+m?s) (?=\|)/g, "| N ");
}
