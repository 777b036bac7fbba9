/**
 * Other consensus libraries. For each, the folder `libraries` has a program that measures three nodes in one process as
 * `synod bench` measures Synod. The programs are built with Go and Rust.
 */
import { execFileSync } from "node:child_process";
import { cpSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { cache } from "./programs.ts";
import { scratch } from "./scratch.ts";

export interface Library {
  /** With its version. */
  readonly name: string;
  /** Returns the commands per core-second. */
  readonly run: (load: LibraryLoad) => number;
}

export interface LibraryLoad {
  readonly clients: number;
  /** Bytes of each value. */
  readonly payloadBytes: number;
  readonly seconds: number;
  readonly durable: boolean;
}

const sources = join(import.meta.dirname, "libraries");

/** Builds all libraries, or only etcd-io/raft. The first time takes some minutes. */
export function buildLibraries(hasAll: boolean): readonly Library[] {
  const copy = join(cache, "source");
  cpSync(sources, copy, { recursive: true });
  const go = (folder: string, module: string, name: string, ...words: readonly string[]): Library => {
    const cwd = join(copy, folder);
    const program = join(cache, folder);
    execFileSync("go", ["build", "-mod=mod", "-o", program, "."], { cwd });
    return {
      name: `${name} ${versionIn(join(folder, "go.mod"), module)}`,
      run: ({ clients, payloadBytes, seconds, durable }) =>
        inFolder((data) => [
          ...[program, "-clients", String(clients), "-payload", String(payloadBytes)],
          ...["-seconds", String(seconds), "-data", data, ...(durable ? [] : ["-volatile"]), ...words],
        ]),
    };
  };
  const raft = (...words: readonly string[]) => go("etcd-raft", "go.etcd.io/raft/v3", "etcd-io/raft", ...words);
  const rafts = [raft("-wire"), { ...raft("-wire", "-pack"), name: "etcd-io/raft, batched" }];
  if (!hasAll) return rafts;
  return [
    ...rafts,
    go("dragonboat", "github.com/lni/dragonboat/v4", "Dragonboat"),
    go("hashicorp-raft", "github.com/hashicorp/raft", "HashiCorp Raft"),
    openraft(join(copy, "openraft")),
  ];
}

function openraft(cwd: string): Library {
  execFileSync("cargo", ["build", "--release", "--quiet"], { cwd });
  const program = join(cwd, "target", "release", "openraft-bench");
  return {
    name: `OpenRaft ${versionIn("openraft/Cargo.toml", "openraft")}`,
    run: ({ clients, payloadBytes, seconds, durable }) =>
      // At most 64 tasks, in two threads.
      inFolder((data) => [
        program,
        ...[clients, seconds, 0, payloadBytes, Math.min(clients, 64), 2].map(String),
        ...["each", ...(durable ? [data] : [])],
      ]),
  };
}

/** Runs a program with a new folder for its logs. */
function inFolder(wordsIn: (data: string) => readonly string[]): number {
  const data = mkdtempSync(join(scratch, "library-"));
  try {
    const [program = "", ...words] = wordsIn(join(data, "log"));
    const said = execFileSync(program, words, { encoding: "utf8", stdio: ["ignore", "pipe", "ignore"] });
    return JSON.parse(said).opsPerCpuSecond;
  } finally {
    rmSync(data, { recursive: true, force: true });
  }
}

/** The version of a module in a manifest. */
function versionIn(manifest: string, module: string): string {
  const line = readFileSync(join(sources, manifest), "utf8")
    .split("\n")
    .find((each) => each.trim().startsWith(`${module} `));
  const version = /v?(\d+\.\d+\.\d+\S*?)"?(,|\s|$)/.exec(line?.slice(line.indexOf(module) + module.length) ?? "")?.[1];
  if (version === undefined) throw new Error(`${manifest} names no version of ${module}`);
  return version;
}
