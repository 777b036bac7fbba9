/**
 * An API server of Kubernetes, built from its published sources, that keeps its objects in a store with etcd's protocol.
 */
import { execFileSync, spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { copyFileSync, mkdirSync, openSync, readFileSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { killedWithParent } from "../../packages/test-tools/src/torture/tools.ts";
import { ObjectClient } from "./object-client.ts";

/** The folder is outside the clone, so that all clones share the program, whose build takes a quarter of an hour. */
const cache = join(homedir(), ".cache", "synod", "kubernetes");
const token = "administrator";

export interface ApiServerOptions {
  readonly program: string;
  /** The folder for the log, `api-server-PORT.log`. */
  readonly folder: string;
  readonly port: number;
  /** "https://127.0.0.1:2379" */
  readonly etcd: readonly string[];
  /** Folders with `authority.pem`, `certificate.pem` and `key.pem`: of a client of Synod, and of a server at 127.0.0.1. */
  readonly keys: { readonly client: string; readonly server: string };
  /** How long an event is kept. */
  readonly eventSeconds: number;
}

/** Returns the path of the program. A later build takes some seconds. */
export function buildApiServer(): string {
  mkdirSync(cache, { recursive: true });
  const modules = join(cache, "go.mod");
  const program = join(cache, "kube-apiserver");
  // Go writes the versions of all other modules into this copy.
  copyFileSync(join(import.meta.dirname, "go.mod"), modules);
  const words = ["build", "-trimpath", "-mod=mod", `-modfile=${modules}`, "-ldflags=-s -w", "-o", program, "."];
  execFileSync("go", words, { cwd: import.meta.dirname, stdio: "inherit" });
  return program;
}

export class ApiServer implements AsyncDisposable {
  readonly client: ObjectClient;
  readonly #child: ChildProcess;

  private constructor(child: ChildProcess, client: ObjectClient) {
    this.#child = child;
    this.client = client;
  }

  /** Resolves once it is ready. */
  static async start(options: ApiServerOptions): Promise<ApiServer> {
    const { program, folder, port, etcd, keys, eventSeconds } = options;
    const tokens = join(folder, "tokens.csv");
    writeFileSync(tokens, `${token},administrator,1,system:masters\n`);
    const log = join(folder, `api-server-${port}.log`);
    const output = openSync(log, "a");
    const [command = "", ...words] = killedWithParent([
      program,
      `--etcd-servers=${etcd.join(",")}`,
      `--etcd-cafile=${join(keys.client, "authority.pem")}`,
      `--etcd-certfile=${join(keys.client, "certificate.pem")}`,
      `--etcd-keyfile=${join(keys.client, "key.pem")}`,
      `--event-ttl=${eventSeconds}s`,
      "--bind-address=127.0.0.1",
      "--advertise-address=127.0.0.1",
      `--secure-port=${port}`,
      `--tls-cert-file=${join(keys.server, "certificate.pem")}`,
      `--tls-private-key-file=${join(keys.server, "key.pem")}`,
      `--token-auth-file=${tokens}`,
      // The server would tell containers its address, and refuses to do so for 127.0.0.1.
      "--endpoint-reconciler-type=none",
      "--service-account-issuer=https://kubernetes.default.svc",
      `--service-account-key-file=${join(keys.server, "certificate.pem")}`,
      `--service-account-signing-key-file=${join(keys.server, "key.pem")}`,
    ]);
    const child = spawn(command, words, { stdio: ["ignore", output, output] });
    const ended = once(child, "exit").then(() => {
      throw new Error(`an API server has ended: the end of ${log} says why`);
    });
    const client = new ObjectClient({
      port,
      token,
      authority: readFileSync(join(keys.server, "authority.pem"), "utf8"),
    });
    await Promise.race([becomesReady(client), ended]);
    return new ApiServer(child, client);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.client.close();
    if (this.#child.exitCode !== null || this.#child.signalCode !== null) return;
    const exited = once(this.#child, "exit");
    this.#child.kill("SIGKILL");
    await exited;
  }
}

async function becomesReady(client: ObjectClient): Promise<void> {
  while (!(await client.isReady())) await setTimeout(500);
}
