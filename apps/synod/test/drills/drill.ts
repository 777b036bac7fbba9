/** Three real processes, on which a test runs the commands of docs/drills.md. They are counted from 0. */
import { connect, type RemoteCluster } from "@synod/client";
import { loadClientConfigPromise } from "@synod/node/internal/client";
import { freePorts } from "@synod/transports/network";
import { execFile, spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { promisify } from "node:util";
import { expect, onTestFinished, vi } from "vitest";
import { program } from "../program.ts";
import { runHere } from "../run-here.ts";

export const all: readonly number[] = [0, 1, 2];
export const patiently = { timeout: 120_000, interval: 100 };

/** The lines of the `sh` blocks under a heading of the page, up to the next heading. */
export function commandsUnder(heading: string): readonly string[] {
  const page = readFileSync(new URL("../../../../docs/drills.md", import.meta.url), "utf8");
  const section = page.split(/^#{2,} /m).find((each) => each.startsWith(`${heading}\n`)) ?? "";
  const lines = [...section.matchAll(/^```sh\n([^]*?)^```/gm)].flatMap(([, block = ""]) => block.trim().split("\n"));
  if (lines.length === 0) throw new Error(`docs/drills.md has no commands under "${heading}"`);
  return lines;
}

export class Drill {
  /** The working folder of all commands. It has `D` from `synod init`, or the `secret` of peers. */
  readonly folder = mkdtempSync(join(tmpdir(), "synod-drill-"));
  readonly logs = ["", "", ""];
  /** Further flags for each start. */
  flags: readonly string[] = [];
  /** Whether clients of etcd need a certificate of the cluster. */
  hasEtcdTls = false;
  readonly #kind: "init" | "peers";
  readonly #ports: readonly number[];
  readonly #running = new Set<{ readonly index: number; readonly child: ChildProcess }>();

  private constructor(kind: "init" | "peers", ports: readonly number[]) {
    this.#kind = kind;
    this.#ports = ports;
    mkdirSync(this.path("bin"));
    const words = [process.execPath, ...program()].map((word) => `'${word}'`).join(" ");
    writeFileSync(this.path("bin/synod"), `#!/bin/sh\nexec ${words} "$@"\n`, { mode: 0o755 });
    onTestFinished(async ({ task }) => {
      await this.stop(all);
      if (task.result?.state === "fail") console.error(this.logs.map((log, index) => `${index}:\n${log}`).join("\n"));
      rmSync(this.folder, { recursive: true, force: true });
    });
  }

  /** Prepares a cluster, and starts nothing. */
  static async of(kind: "init" | "peers", initFlags: readonly string[] = []): Promise<Drill> {
    const drill = new Drill(kind, await freePorts(9));
    const hosts = all.flatMap((index) => ["--host", `${index + 1}=${drill.addressOf(index)}`]);
    const init = ["init", "--dir", drill.path("D"), ...hosts, ...initFlags];
    if (kind === "init") expect(await runHere(init)).toMatchObject({ code: 0 });
    else writeFileSync(drill.path("secret"), "q3Zr8Kc1VbN0xT7uLw5YhD2mPa9sEo4GjR6fIn+XtBk=\n");
    return drill;
  }

  path(name: string): string {
    return join(this.folder, name);
  }

  addressOf(index: number): string {
    return `127.0.0.1:${this.#ports[index]}`;
  }

  /** Clients of etcd need no TLS, unless `flags` has a certificate for them. */
  etcdAddressOf(index: number): string {
    return `127.0.0.1:${this.#ports[3 + index]}`;
  }

  dataOf(index: number): string {
    return this.path(this.#kind === "init" ? `D/node${index + 1}/data` : `data-${index}`);
  }

  /** Runs a line in a shell, and returns its output. Rejects with its stderr if it fails. */
  async run(line: string): Promise<string> {
    const env = { ...process.env, PATH: `${this.path("bin")}${delimiter}${process.env["PATH"]}` };
    return (await promisify(execFile)("sh", ["-c", line], { cwd: this.folder, env })).stdout;
  }

  /**
   * Runs the commands under a heading of the page, and returns their output. `synod node` starts every process that does not
   * run, as an operator does on each machine, and waits until all are ready.
   *
   * @param replacements what to type in place of the page's examples, such as paths and times
   */
  async follow(heading: string, replacements: Readonly<Record<string, string>> = {}): Promise<string> {
    let output = "";
    for (const written of commandsUnder(heading)) {
      const pairs = Object.entries(replacements);
      const line = pairs.reduce((text, [example, own]) => text.replaceAll(example, own), written.replace(/^npx /, ""));
      if (line.startsWith("synod node ")) await this.startAll();
      else output += await this.run(line);
    }
    return output;
  }

  async startAll(): Promise<void> {
    for (const index of all) if (![...this.#running].some((each) => each.index === index)) this.start(index);
    await this.ready();
  }

  start(index: number, flags = this.flags): void {
    const peers = all.map((each) => this.addressOf(each)).join();
    const own =
      this.#kind === "init"
        ? ["--config", `D/node${index + 1}/node.yaml`]
        : [
            "--peers",
            peers,
            "--secret-file",
            "secret",
            "--data",
            this.dataOf(index),
            "--listen",
            this.addressOf(index),
          ];
    const tls = this.hasEtcdTls || flags.includes("--etcd-certificate") ? [] : ["--etcd-tls", "plain"];
    const ports = ["--etcd", this.etcdAddressOf(index), "--observe", `127.0.0.1:${this.#ports[6 + index]}`];
    const child = spawn(this.path("bin/synod"), ["node", ...own, ...ports, ...tls, ...flags], {
      cwd: this.folder,
      stdio: ["ignore", "ignore", "pipe"],
    });
    const running = { index, child };
    this.#running.add(running);
    child.stderr.on("data", (text) => (this.logs[index] += text));
    child.on("close", () => this.#running.delete(running));
  }

  async stop(indexes: readonly number[], signal: NodeJS.Signals = "SIGKILL"): Promise<void> {
    const chosen = [...this.#running].filter(({ index }) => indexes.includes(index));
    await Promise.all(chosen.map(({ child }) => (child.kill(signal), once(child, "close"))));
  }

  /** Kills the processes at once, and removes their data. */
  async lose(indexes: readonly number[]): Promise<void> {
    await this.stop(indexes);
    for (const index of indexes) rmSync(this.dataOf(index), { recursive: true });
  }

  /** A page of a process, such as `/metrics`. */
  async page(index: number, path: string): Promise<string> {
    return (await fetch(`http://127.0.0.1:${this.#ports[6 + index]}${path}`)).text();
  }

  async ready(indexes = all): Promise<void> {
    for (const index of indexes)
      await vi.waitFor(async () => expect((await this.page(index, "/readyz")).trim()).toBe("ready"), patiently);
  }

  async logged(index: number, text: string | RegExp): Promise<void> {
    await vi.waitFor(() => expect(this.logs[index]).toMatch(text), patiently);
  }

  /** A client that may do everything, and follows the credentials in the folder. */
  async connect(indexes = all): Promise<RemoteCluster> {
    const { tls } = await loadClientConfigPromise({
      environment: {},
      ...(this.#kind === "init"
        ? { file: this.path("D/client/synod.yaml") }
        : { flags: { endpoints: this.addressOf(0), "secret-file": this.path("secret") } }),
    });
    return connect({ endpoints: indexes.map((index) => this.addressOf(index)), tls, deadlineMs: patiently.timeout });
  }
}
