/** Runs the program under the name `etcd`, as a container image links it, and drives it with `etcdctl`. */
import { execFile, spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { onTestFinished, vi } from "vitest";
import { program } from "./program.ts";

export const run = promisify(execFile);
export const eventually = <Result>(check: () => Result | Promise<Result>): Promise<Result> =>
  vi.waitFor(check, { timeout: 120_000, interval: 500 });

export class EtcdMembers {
  readonly folder = mkdtempSync(join(tmpdir(), "synod-as-etcd-"));
  readonly logs = new Map<string, string>();
  readonly #running = new Map<string, ChildProcess>();

  constructor() {
    symlinkSync(program().at(-1) ?? "", this.path("etcd"));
    onTestFinished(async ({ task }) => {
      await Promise.all([...this.#running.keys()].map((name) => this.stop(name)));
      if (task.result?.state === "fail") console.error([...this.logs].map((log) => log.join(":\n")).join("\n"));
      rmSync(this.folder, { recursive: true, force: true });
    });
  }

  path(name: string): string {
    return join(this.folder, name);
  }

  /** Resolves with the exit code. */
  async start(name: string, flags: readonly string[], variables = {}): Promise<unknown> {
    const child = spawn(process.execPath, [...program().slice(0, -1), this.path("etcd"), ...flags], {
      env: { ...process.env, ...variables },
      stdio: ["ignore", "ignore", "pipe"],
    });
    child.stderr.on("data", (text) => this.logs.set(name, `${this.logs.get(name) ?? ""}${text}`));
    this.#running.set(name, child);
    return (await once(child, "close"))[0];
  }

  async stop(name: string, signal: NodeJS.Signals = "SIGKILL"): Promise<void> {
    const child = this.#running.get(name);
    this.#running.delete(name);
    if (child?.kill(signal) === true) await once(child, "close");
  }

  /** Makes `ca.crt`, and NAME.crt with NAME.key for each name: RSA, for servers and clients, as those of kubeadm. */
  async makeCertificates(...names: readonly string[]): Promise<void> {
    const openssl = (words: string) => run("openssl", words.split(" "), { cwd: this.folder });
    writeFileSync(this.path("uses"), "extendedKeyUsage=serverAuth,clientAuth\nsubjectAltName=IP:127.0.0.1\n");
    await openssl("req -x509 -newkey rsa:2048 -nodes -subj /CN=etcd-ca -keyout ca.key -out ca.crt");
    for (const name of names) {
      await openssl(`req -newkey rsa:2048 -nodes -subj /CN=${name} -keyout ${name}.key -out ${name}.csr`);
      await openssl(
        `x509 -req -in ${name}.csr -CA ca.crt -CAkey ca.key -CAcreateserial -extfile uses -out ${name}.crt`,
      );
    }
  }

  /** Rejects with an error that has etcdctl's message. */
  async etcdctl(endpoint: string, words: string, flags: readonly string[] = []): Promise<string> {
    const all = [
      `--endpoints=${endpoint}`,
      "--dial-timeout=10s",
      "--command-timeout=15s",
      ...flags,
      ...words.split(" "),
    ];
    return (await run("etcdctl", all, { cwd: this.folder, env: { ...process.env, ETCDCTL_API: "3" } })).stdout;
  }
}
