/** Peers as real processes, all with the same command except for their port and folder. */
import { connect, type RemoteCluster } from "@synod/client";
import { keysFromSecret } from "@synod/node";
import { freePorts } from "@synod/transports/network";
import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onTestFinished, vi } from "vitest";
import { program } from "./program.ts";

export const secret = "a secret for the peers of tests";
export const patiently = { timeout: 90_000, interval: 100 };

export class Peers {
  readonly folder = mkdtempSync(join(tmpdir(), "synod-peers-"));
  readonly logs: string[] = [];
  readonly #ports: readonly number[];
  readonly #running = new Map<number, ChildProcess>();

  private constructor(ports: readonly number[]) {
    this.#ports = ports;
    writeFileSync(join(this.folder, "secret"), `\ufeff${secret}\r\n`);
    onTestFinished(async ({ task }) => {
      await Promise.all([...this.#running.keys()].map((peer) => this.stop(peer)));
      if (task.result?.state === "fail")
        console.error(this.logs.map((log, peer) => `peer ${peer}:\n${log}`).join("\n"));
      rmSync(this.folder, { recursive: true, force: true });
    });
  }

  static async of(count: number): Promise<Peers> {
    return new Peers(await freePorts(2 * count));
  }

  addressOf(peer: number): string {
    return `127.0.0.1:${this.#ports[2 * peer]}`;
  }

  dataOf(peer: number): string {
    return join(this.folder, `data-${peer}`);
  }

  start(peer: number, listed = [0, 1, 2], flags: readonly string[] = []): void {
    const settings = {
      SYNOD_PEERS: listed.map((each) => this.addressOf(each)).join(","),
      SYNOD_SECRET_FILE: join(this.folder, "secret"),
      SYNOD_DATA: this.dataOf(peer),
      SYNOD_LISTEN: this.addressOf(peer),
      SYNOD_OBSERVE: `127.0.0.1:${this.#ports[2 * peer + 1]}`,
    };
    const child = spawn(process.execPath, [...program(), "node", ...flags], {
      env: { ...process.env, ...settings },
      stdio: ["ignore", "ignore", "pipe"],
    });
    child.stderr.on("data", (text) => (this.logs[peer] = `${this.logs[peer] ?? ""}${text}`));
    this.#running.set(peer, child);
  }

  async stop(peer: number, signal: NodeJS.Signals = "SIGKILL"): Promise<void> {
    const child = this.#running.get(peer);
    this.#running.delete(peer);
    if (child?.kill(signal) === true) await once(child, "close");
  }

  async wipe(peer: number): Promise<void> {
    await this.stop(peer);
    rmSync(this.dataOf(peer), { recursive: true });
  }

  async readiness(peer: number): Promise<string> {
    return (await fetch(`http://127.0.0.1:${this.#ports[2 * peer + 1]}/readyz`)).text();
  }

  /** Resolves when each of these peers runs a member, and there is no other member. Returns the numbers of their nodes. */
  settled(peers = [0, 1, 2]): Promise<readonly number[]> {
    return vi.waitFor(async () => {
      const nodes: number[] = [];
      let members = "";
      for (const peer of peers) {
        const readiness = await this.readiness(peer);
        if (readiness.trim() !== "ready") throw new Error(`peer ${peer} is ${readiness}`);
        nodes.push(Number([...(this.logs[peer] ?? "").matchAll(/runs node (\d+)/g)].at(-1)?.[1]));
      }
      await using cluster = await this.connect(peers);
      const { leader, roles } = await cluster.status();
      members = String(
        roles.find(({ node, role }) => node === leader && role === "proposer")?.report?.status["members"],
      );
      if (members.split(",").toSorted().join() !== nodes.toSorted().join())
        throw new Error(`the members are ${members}, not ${nodes}`);
      return nodes;
    }, patiently);
  }

  connect(peers = [0, 1, 2]): Promise<RemoteCluster> {
    return connect({ endpoints: peers.map((peer) => this.addressOf(peer)), tls: keys, deadlineMs: patiently.timeout });
  }
}

const keys = keysFromSecret(secret);
