/** A backup in a bucket of an S3-compatible server. */
import type { ListObjectsV2Output } from "@aws-sdk/client-s3";
import { createHash } from "node:crypto";
import type { BackupConfig } from "../../config/node-config.ts";
import { BackupError } from "./backup-error.ts";
import { S3Server, statusOf } from "./s3-server.ts";
import type { Target } from "./target.ts";

const removalsAtOnce = 16;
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
  return new S3Target(await S3Server.open(config, signal), bucket);
}

class S3Target implements Target {
  readonly #server: S3Server;
  readonly #bucket: Bucket;
  /** The URL of the bucket, once it is known. */
  #url: string | undefined;

  constructor(server: S3Server, bucket: Bucket) {
    this.#server = server;
    this.#bucket = bucket;
  }

  show(name: string): string {
    return `s3://${this.#bucket.name}/${this.#bucket.prefix}${name}`;
  }

  list(folder: string): Promise<readonly string[]> {
    return this.#ask(folder === "" ? "" : `${folder}/`, "read", async (url, prefix) => {
      const keys: string[] = [];
      let page: ListObjectsV2Output | undefined;
      do {
        page = await this.#listPage(url, prefix, page?.NextContinuationToken);
        for (const { Key = "" } of page.Contents ?? []) keys.push(Key);
        for (const { Prefix = "" } of page.CommonPrefixes ?? []) keys.push(Prefix);
      } while (page.NextContinuationToken);
      const other = keys.find((key) => !key.startsWith(prefix));
      if (other !== undefined) throw new Error(`the server lists it as ${other}; ${usePlainPrefix}`);
      return keys.map((key) => key.slice(prefix.length).replace(/\/$/, "")).filter((name) => name !== "");
    });
  }

  read(name: string): Promise<Uint8Array | undefined> {
    return this.#ask(name, "read", (Bucket, Key) =>
      this.#server
        .send(async (client, options) =>
          (await client.getObject({ Bucket, Key }, options)).Body?.transformToByteArray(),
        )
        .catch(unlessMissing),
    );
  }

  async write(name: string, pieces: readonly Uint8Array[]): Promise<void> {
    const Body = Buffer.concat(pieces);
    // A bucket with Object Lock needs a checksum, and this is the one that all servers know.
    const ContentMD5 = createHash("md5").update(Body).digest("base64");
    await this.#ask(name, "written", (Bucket, Key) =>
      this.#server.send((client, options) => client.putObject({ Bucket, Key, Body, ContentMD5 }, options)),
    );
  }

  async remove(name: string): Promise<void> {
    await this.#ask(name, "removed", (Bucket, Key) =>
      this.#server.send((client, options) => client.deleteObject({ Bucket, Key }, options)).catch(unlessMissing),
    );
  }

  /** Removes each file with a request of its own, because some servers have no request for several. */
  async removeFolder(folder: string): Promise<void> {
    const names = (await this.list(folder)).map((name) => `${folder}/${name}`);
    while (names.length > 0) await Promise.all(names.splice(0, removalsAtOnce).map((name) => this.remove(name)));
  }

  #listPage(Bucket: string, Prefix: string, ContinuationToken?: string): Promise<ListObjectsV2Output> {
    const query = { Bucket, Prefix, Delimiter: "/", ContinuationToken };
    return this.#server.send((client, options) => client.listObjectsV2(query, options));
  }

  /**
   * The host of a virtual-host address begins with the name of the bucket. But the server backup.example may also have
   * a bucket named backup, so only the server can tell.
   */
  async #findUrl(): Promise<string> {
    const { endpoint } = this.#server;
    const { name, prefix } = this.#bucket;
    const inPath = `${endpoint}/${name}`;
    if (!new URL(endpoint).hostname.startsWith(`${name}.`)) return inPath;
    try {
      if ((await this.#listPage(endpoint, prefix)).Name === name) return endpoint;
    } catch (failure) {
      // To a server that expects the bucket in the path, this was a request for all buckets, which it may refuse.
      if ((statusOf(failure) ?? 500) >= 500) throw failure;
    }
    await this.#listPage(inPath, prefix);
    return inPath;
  }

  async #ask<Result>(
    name: string,
    verb: string,
    request: (url: string, key: string) => Promise<Result>,
  ): Promise<Result> {
    const { prefix } = this.#bucket;
    try {
      this.#url ??= await this.#findUrl();
      return await request(this.#url, `${prefix}${name}`);
    } catch (cause) {
      const orPrefix = statusOf(cause) === 403 && !plainPrefix.test(prefix) ? `, and ${usePlainPrefix}` : "";
      throw new BackupError(`${this.show(name)} cannot be ${verb}: ${this.#server.explain(cause)}${orPrefix}`, {
        cause,
      });
    }
  }
}

function unlessMissing(failure: unknown): undefined {
  if (statusOf(failure) !== 404 || Object(failure).Code === "NoSuchBucket") throw failure;
}
