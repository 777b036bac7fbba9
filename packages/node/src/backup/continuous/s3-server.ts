/** Requests to an S3-compatible server. Only the given endpoint is ever contacted. */
import type { S3, S3ClientConfig } from "@aws-sdk/client-s3";
import { abortedBy } from "@synod/calls/internal";
import { errorCode, errorMessage } from "@synod/storage/internal";
import http from "node:http";
import https from "node:https";
import { setTimeout } from "node:timers/promises";
import type { BackupConfig } from "../../config/node-config.ts";
import { BackupError } from "./backup-error.ts";

export const credentialVariables = ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"] as const;
const tokenVariable = "AWS_SESSION_TOKEN";
/** The limit for one request, which carries about 8 MiB at most. */
const timeoutMs = 30_000;
/** The pauses before a failed request is repeated. Even a good server fails some requests, and expects them again. */
const pausesMs = [100, 400, 1600];

/** The library would take most of these from the variables and files of the AWS tools, which may be meant for other programs. */
const fixedSettings = {
  // The mode "auto" asks the metadata service of EC2.
  defaultsMode: "legacy",
  useFipsEndpoint: false,
  useDualstackEndpoint: false,
  // Many servers lack the newer checksums.
  requestChecksumCalculation: "WHEN_REQUIRED",
  responseChecksumValidation: "WHEN_REQUIRED",
  expectContinueHeader: false,
  // The library does not repeat a request whose answer is cut off.
  maxAttempts: 1,
  retryMode: "standard",
  // A request names its bucket by URL.
  bucketEndpoint: true,
} as const satisfies S3ClientConfig;

type Request<Result> = (client: S3, options: { readonly abortSignal: AbortSignal }) => Promise<Result>;

/** The HTTP status with which the server has failed a request. */
export function statusOf(failure: unknown): number | undefined {
  const status: unknown = Object(failure).$metadata?.httpStatusCode;
  return typeof status === "number" && status >= 300 ? status : undefined;
}

export class S3Server {
  readonly endpoint: string;
  readonly #client: S3;
  readonly #signal: AbortSignal | undefined;

  private constructor(endpoint: string, client: S3, signal: AbortSignal | undefined) {
    this.endpoint = endpoint;
    this.#client = client;
    this.#signal = signal;
  }

  /** @param signal ends all requests */
  static async open({ endpoint = "", region = "us-east-1" }: BackupConfig, signal?: AbortSignal): Promise<S3Server> {
    const { S3 } = await import("@aws-sdk/client-s3").catch((cause: unknown) => {
      throw new BackupError("a backup in a bucket needs an optional package: npm install @aws-sdk/client-s3", {
        cause,
      });
    });
    const variables = [...credentialVariables, tokenVariable];
    const [accessKeyId = "", secretAccessKey = "", sessionToken = ""] = variables.map((name) =>
      process.env[name]?.trim(),
    );
    // Without credentials or a region, the library would ask the metadata service of EC2 for them.
    const credentials = { accessKeyId, secretAccessKey, sessionToken };
    // Node's own agents close idle connections, and follow its settings for proxies.
    const requestHandler = { httpAgent: http.globalAgent, httpsAgent: https.globalAgent };
    return new S3Server(endpoint, new S3({ ...fixedSettings, endpoint, region, credentials, requestHandler }), signal);
  }

  /** Repeats a request after an error of the server or of the connection. A timeout takes long, so the second one is final. */
  async send<Result>(request: Request<Result>): Promise<Result> {
    let timeouts = 0;
    for (const pauseMs of pausesMs) {
      try {
        return await this.#sendOnce(request);
      } catch (failure) {
        if (failure instanceof DOMException ? ++timeouts > 1 : !mayPass(failure)) throw failure;
        await setTimeout(pauseMs, undefined, { signal: this.#signal });
      }
    }
    return this.#sendOnce(request);
  }

  /** Why a request has failed, in the server's own words if it has answered. */
  explain(failure: unknown): string {
    if (failure instanceof DOMException) return `${this.endpoint} has not answered within ${timeoutMs / 1000} s`;
    const status = statusOf(failure);
    if (status === undefined) {
      const code = errorCode(failure);
      if (code === "ECONNRESET" || code === "EPIPE") return `${this.endpoint} has closed the connection`;
      return code === undefined ? errorMessage(failure) : `${this.endpoint} cannot be reached: ${code}`;
    }
    const { Code, message } = Object(failure);
    // The library puts "UnknownError" in the place of a missing message.
    const words = Code === undefined ? [] : message === "UnknownError" ? [Code] : [Code, message];
    const said = [`${this.endpoint} answers ${status}`, ...words].join(": ").replace(/\s+/g, " ").replace(/\.$/, "");
    if (Code === "NoSuchBucket") return `${said}; there is no such bucket, so create it first`;
    if (status === 403) return `${said}; check ${[...credentialVariables, tokenVariable].join(", ")} and the region`;
    return status < 400 ? `${said}; check the endpoint and the region` : said;
  }

  async #sendOnce<Result>(request: Request<Result>): Promise<Result> {
    const timeout = AbortSignal.timeout(timeoutMs);
    // The timeout also fires after a request has ended, and that removes the listener from the other signal.
    return request(this.#client, { abortSignal: abortedBy(timeout, this.#signal).signal }).catch((failure: unknown) => {
      throw timeout.aborted ? timeout.reason : failure;
    });
  }
}

function mayPass(failure: unknown): boolean {
  const status = statusOf(failure);
  if (status === undefined) return errorCode(failure) !== undefined;
  // S3 answers an upload that has stalled with 400.
  return status >= 500 || status === 429 || status === 408 || Object(failure).Code === "RequestTimeout";
}
