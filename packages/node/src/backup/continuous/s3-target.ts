/** A backup in a bucket of an S3-compatible server. Only the given endpoint is ever contacted. */
import { abortedBy } from "@synod/client/internal";
import { errorCode, errorMessage } from "@synod/storage";
import { setTimeout } from "node:timers/promises";
import type { S3mini } from "s3mini";
import type { BackupConfig } from "../../config/node-config.ts";
import { BackupError } from "./backup-error.ts";
import type { Target } from "./target.ts";

export const credentialVariables = ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"] as const;
/** The limit for one request, which carries about 8 MiB at most. */
const timeoutMs = 30_000;
/** The pauses before a failed read is repeated. A restore reads thousands of files, so some requests fail even on a good server. */
const pausesMs = [100, 400, 1600];
/** With other characters, it depends on the server whether signatures and lists work. */
const plainPrefix = /^[\w./-]*$/;
const usePlainPrefix = "use only letters, digits and - _ . / in the prefix";

interface Bucket {
  readonly name: string;
  /** Empty, or with a slash at its end. */
  readonly prefix: string;
}

/** Undefined if the text is not `s3://BUCKET/PREFIX`. */
export function bucketOf(target: string): Bucket | undefined {
  const [, name, path = ""] = /^s3:\/\/([\w.-]+)(\/.*)?$/i.exec(target) ?? [];
  const folders = path.split("/").filter((folder) => folder !== "");
  return name === undefined ? undefined : { name, prefix: folders.map((folder) => `${folder}/`).join("") };
}

/** @param signal ends all requests */
export async function openBucket(bucket: Bucket, config: BackupConfig, signal?: AbortSignal): Promise<Target> {
  const { endpoint, region = "us-east-1" } = config;
  const { S3mini } = await import("s3mini").catch((cause: unknown) => {
    throw new BackupError("a backup in a bucket needs the optional package s3mini: npm install s3mini", { cause });
  });
  const [accessKeyId = "", secretAccessKey = ""] = credentialVariables.map((name) => process.env[name]?.trim());
  // The timeout also fires after a request has ended, and that removes the listener from `signal`.
  const send: typeof fetch = (url, request) =>
    fetch(url, { ...request, redirect: "manual", signal: abortedBy(AbortSignal.timeout(timeoutMs), signal).signal });
  const url = `${endpoint}/${bucket.name}`;
  return new S3Target(new S3mini({ accessKeyId, secretAccessKey, region, endpoint: url, fetch: send }), bucket);
}

class S3Target implements Target {
  readonly #client: S3mini;
  readonly #bucket: Bucket;

  constructor(client: S3mini, bucket: Bucket) {
    this.#client = client;
    this.#bucket = bucket;
  }

  show(name: string): string {
    return `s3://${this.#bucket.name}/${this.#bucket.prefix}${name}`;
  }

  list(folder: string): Promise<readonly string[]> {
    return this.#ask(folder === "" ? "" : `${folder}/`, "read", async (prefix) => {
      const objects = await repeated(() => this.#client.listObjects("/", prefix, undefined, { delimiter: "/" }));
      if (objects === null) throw new Error("there is no such bucket; create it first");
      const other = objects.find(({ Key }) => !Key.startsWith(prefix));
      if (other !== undefined) throw new Error(`the server lists it as ${other.Key}; ${usePlainPrefix}`);
      return objects.map(({ Key }) => Key.slice(prefix.length).replace(/\/$/, "")).filter((name) => name !== "");
    });
  }

  read(name: string): Promise<Uint8Array | undefined> {
    return this.#ask(name, "read", async (key) => {
      const bytes = await repeated(() => this.#client.getObjectArrayBuffer(key));
      return bytes === null ? undefined : new Uint8Array(bytes);
    });
  }

  async write(name: string, pieces: readonly Uint8Array[]): Promise<void> {
    await this.#ask(name, "written", async (key) => (await this.#client.putObject(key, Buffer.concat(pieces))).text());
  }

  async remove(name: string): Promise<void> {
    await this.#ask(name, "removed", (key) => this.#client.deleteObject(key));
  }

  async removeFolder(folder: string): Promise<void> {
    const names = await this.list(folder);
    await this.#ask(folder, "removed", async (key) => {
      const removed = await this.#client.deleteObjects(names.map((name) => `${key}/${name}`));
      if (removed.includes(false)) throw new Error("the server has refused to delete some of its files");
    });
  }

  #ask<Result>(name: string, verb: string, request: (key: string) => Promise<Result>): Promise<Result> {
    return request(`${this.#bucket.prefix}${name}`).catch((cause: unknown) => {
      throw new BackupError(`${this.show(name)} cannot be ${verb}: ${this.#explain(cause)}`, { cause });
    });
  }

  #explain(failure: unknown): string {
    const { status, cause, name } = Object(failure);
    const { origin } = this.#client.endpoint;
    if (name === "TimeoutError") return `${origin} has not answered within ${timeoutMs / 1000} s`;
    const orPrefix = plainPrefix.test(this.#bucket.prefix) ? "" : `, and ${usePlainPrefix}`;
    if (status === 403)
      return `${errorMessage(failure)}; check ${credentialVariables.join(", ")} and the region${orPrefix}`;
    if (status === 301) return `${errorMessage(failure)}; check the endpoint and the region`;
    if (status !== undefined || !(cause instanceof Error)) return errorMessage(failure);
    const code = errorCode(cause) ?? errorCode(failure) ?? cause.message;
    return code === "UND_ERR_SOCKET" ? `${origin} has closed the connection` : `${origin} cannot be reached: ${code}`;
  }
}

/** Repeats a request after an error of the server or of the connection. A timeout takes long, so the second one is final. */
async function repeated<Result>(request: () => Promise<Result>): Promise<Result> {
  let timeouts = 0;
  for (const pauseMs of pausesMs) {
    try {
      return await request();
    } catch (failure) {
      const { status, cause, name } = Object(failure);
      const mayPass = status === undefined ? cause instanceof Error : status === 429 || status >= 500;
      if (name === "TimeoutError" ? ++timeouts > 1 : !mayPass) throw failure;
      await setTimeout(pauseMs);
    }
  }
  return request();
}
