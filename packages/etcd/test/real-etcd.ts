/** A real etcd with one member, which ends with the test. */
import { freePorts } from "@synod/transports/network";
import { execFile, spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { promisify } from "node:util";
import { onTestFinished, vi } from "vitest";
import { etcdctl } from "./transcript.ts";

/** Since etcd 3.6, only `etcdutl` restores snapshots. */
const restorer = (process.env["PATH"] ?? "").split(delimiter).some((folder) => existsSync(join(folder, "etcdutl")))
  ? "etcdutl"
  : "etcdctl";

export class RealEtcd {
  readonly folder = mkdtempSync(join(tmpdir(), "synod-real-etcd-"));
  readonly endpoint: string;
  readonly #peer: string;
  #process: ChildProcess | undefined;

  private constructor([port, peerPort]: readonly number[]) {
    this.endpoint = `127.0.0.1:${port}`;
    this.#peer = `http://127.0.0.1:${peerPort}`;
    onTestFinished(async () => {
      await this.kill();
      rmSync(this.folder, { recursive: true });
    });
  }

  /** Starts an empty etcd, or one that is restored from a snapshot. */
  static async start(snapshot?: string): Promise<RealEtcd> {
    const etcd = new RealEtcd(await freePorts(2));
    if (snapshot !== undefined) {
      const env = { ...process.env, ETCDCTL_API: "3" };
      await promisify(execFile)(restorer, ["snapshot", "restore", snapshot, ...etcd.#memberFlags()], { env });
    }
    await etcd.run();
    return etcd;
  }

  get database(): string {
    return join(this.folder, "data", "member", "snap", "db");
  }

  async run(endpoint = this.endpoint, ...flags: readonly string[]): Promise<void> {
    const url = `http://${endpoint}`;
    const urls = [`--listen-peer-urls=${this.#peer}`, `--listen-client-urls=${url}`, `--advertise-client-urls=${url}`];
    const timing = ["--heartbeat-interval=20", "--election-timeout=200"];
    this.#process = spawn("etcd", [...this.#memberFlags(), ...urls, ...timing, ...flags], { stdio: "ignore" });
    await once(this.#process, "spawn");
    await vi.waitFor(() => fetch(`${url}/health`).then((answer) => answer.text()), { timeout: 60_000 });
  }

  async kill(signal: NodeJS.Signals = "SIGKILL"): Promise<void> {
    if (this.#process?.kill(signal) === true) await once(this.#process, "exit");
  }

  /** Runs etcd at another address for a while, so that it changes without its clients noticing. */
  async unreachable(meanwhile: (moved: { readonly endpoint: string }) => Promise<void>): Promise<void> {
    const endpoint = `127.0.0.1:${(await freePorts(1))[0]}`;
    await this.kill();
    await this.run(endpoint);
    await meanwhile({ endpoint });
    await this.kill();
    await this.run();
  }

  ctl(words: string): Promise<string> {
    return etcdctl(this.endpoint, words);
  }

  #memberFlags(): readonly string[] {
    const peer = this.#peer;
    const data = join(this.folder, "data");
    return [`--data-dir=${data}`, `--initial-cluster=default=${peer}`, `--initial-advertise-peer-urls=${peer}`];
  }
}
