/** The programs that are measured: the built command `synod`, and those of etcd, which Go builds. */
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { root } from "../workspace.ts";
import { showProgress } from "./series.ts";

export const synod = join(root, "apps/synod/bin/synod.js");
/** The folder for programs that are built. */
export const cache = join(root, "node_modules", ".cache", "benchmarks");

/** Runs `synod bench` and returns its report. */
export function bench<Report>(...words: readonly string[]): Report {
  showProgress(`synod bench ${words.join(" ")}`);
  const options = { encoding: "utf8", maxBuffer: 16 * 1024 * 1024 } as const;
  return JSON.parse(execFileSync(process.execPath, [synod, "bench", "--json", ...words], options));
}

/** Builds etcd and its program `benchmark`, and puts them on the PATH. The first time takes some minutes. Returns the version. */
export function buildEtcd(): string {
  showProgress("building etcd");
  const programs = { etcd: "go.etcd.io/etcd/server/v3", benchmark: "go.etcd.io/etcd/v3/tools/benchmark" };
  for (const [name, module] of Object.entries(programs)) {
    execFileSync("go", ["build", "-o", join(cache, name), module], { cwd: join(import.meta.dirname, "etcd") });
  }
  process.env["PATH"] = `${cache}:${process.env["PATH"]}`;
  return /etcd Version: (\S+)/.exec(execFileSync("etcd", ["--version"], { encoding: "utf8" }))?.[1] ?? "";
}
