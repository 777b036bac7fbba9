/** Hashes and checks passwords with bcrypt, as etcd does, so that a snapshot can be moved between the two. */
import { createHmac, randomBytes } from "node:crypto";
import { createRequire } from "node:module";
import { availableParallelism } from "node:os";
import type { Piscina } from "piscina";
import { codes, etcdError, GrpcError } from "../errors.ts";
import type * as worker from "./password-worker.ts";

const defaultMaxPasswordChecks = 1000;
/** bcrypt ignores all further bytes. */
const maxPasswordBytes = 72;
/** A check takes about 5 seconds at this cost. At the highest cost it would block a thread for days. */
const maxCost = 16;
const maxThreads = 4;
const idleMs = 30_000;
const maxRemembered = 10_000;

type Tasks = typeof worker;

interface Pool {
  readonly piscina: Piscina;
  failure?: GrpcError;
}

export class Passwords {
  readonly #maxChecks: number;
  /** The key for the checksums of passwords. It never leaves this process. */
  readonly #key = randomBytes(32);
  /** Checksums of correct passwords, the oldest first. Many clients log in with the same password. */
  readonly #correct = new Set<string>();
  /** The checks that run or wait, by checksum. Equal logins share one. */
  readonly #checks = new Map<string, Promise<boolean>>();
  #pool: Pool | undefined;
  #pending = 0;
  #isClosed = false;

  /** @param maxChecks how many hashes may be calculated or wait at a time */
  constructor(maxChecks = defaultMaxPasswordChecks) {
    if (!(Number.isSafeInteger(maxChecks) && maxChecks > 0)) {
      throw new RangeError(`maxPasswordChecks: expected an integer from 1, got ${maxChecks}`);
    }
    this.#maxChecks = maxChecks;
  }

  async hash(password: string): Promise<string> {
    if (Buffer.byteLength(password) > maxPasswordBytes) {
      throw new GrpcError(codes.unknown, `bcrypt: password length exceeds ${maxPasswordBytes} bytes`);
    }
    return this.#run("hash", { password });
  }

  async matches(password: string, hashed: string): Promise<boolean> {
    requireAffordable(hashed);
    const checksum = createHmac("sha256", this.#key)
      .update(JSON.stringify([hashed, password]))
      .digest("base64");
    if (this.#correct.has(checksum)) return true;
    let check = this.#checks.get(checksum);
    if (check === undefined) {
      check = this.#check(checksum, password, hashed).finally(() => this.#checks.delete(checksum));
      this.#checks.set(checksum, check);
    }
    return check;
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    void this.#pool?.piscina.destroy();
  }

  async #check(checksum: string, password: string, hashed: string): Promise<boolean> {
    if (!(await this.#run("check", { password, hashed }))) return false;
    const [oldest = ""] = this.#correct;
    if (this.#correct.size === maxRemembered) this.#correct.delete(oldest);
    this.#correct.add(checksum);
    return true;
  }

  async #run<Name extends keyof Tasks>(name: Name, task: Parameters<Tasks[Name]>[0]): Promise<ReturnType<Tasks[Name]>> {
    if (this.#isClosed) throw etcdError("stopped");
    if (this.#pending >= this.#maxChecks) {
      const text = `synod: too many passwords wait to be checked (at most ${this.#maxChecks}): try again later`;
      throw new GrpcError(codes.resourceExhausted, text);
    }
    const pool = (this.#pool ??= this.#openPool());
    this.#pending += 1;
    try {
      return await pool.piscina.run(task, { name });
    } catch (failure) {
      throw this.#isClosed ? etcdError("stopped") : (pool.failure ?? failure);
    } finally {
      this.#pending -= 1;
    }
  }

  /** If a thread does not start, piscina would keep its tasks waiting. So they fail, and the next one gets a new pool. */
  #openPool(): Pool {
    const pool: Pool = { piscina: newPiscina() };
    pool.piscina.on("error", ({ message }: Error) => {
      if (pool.failure !== undefined) return;
      pool.failure = new GrpcError(
        codes.unavailable,
        `synod: no thread can check passwords (${message}): try again later`,
      );
      this.#pool = undefined;
      void pool.piscina.destroy();
    });
    return pool;
  }
}

/** The hash in a field `hashedPassword` of etcd's protocol, which is in base64. @throws GrpcError */
export function givenHash(base64: string): string {
  const bytes = Buffer.from(base64, "base64");
  if (bytes.toString("base64") !== base64) throw noPasswordUser();
  requireAffordable(bytes.toString());
  return bytes.toString();
}

/** etcd has no gRPC code for this error. It also gives it for a hash that is not in base64. */
export function noPasswordUser(): GrpcError {
  return new GrpcError(codes.unknown, "auth: authentication failed, password was given for no password user");
}

function requireAffordable(hashed: string): void {
  const cost = Number(/^\$2[a-z]?\$(\d\d)\$/.exec(hashed)?.[1]);
  if (cost > maxCost) {
    const text = `synod: the hash of the password has the bcrypt cost ${cost} (at most ${maxCost}): set the password again`;
    throw new GrpcError(codes.invalidArgument, text);
  }
}

function newPiscina(): Piscina {
  const extension = import.meta.url.endsWith(".ts") ? "ts" : "js";
  // Most clusters have no passwords, so this package is loaded only here.
  const piscina: typeof import("piscina") = createRequire(import.meta.url)("piscina");
  return new piscina.Piscina({
    filename: new URL(`./password-worker.${extension}`, import.meta.url).href,
    minThreads: 0,
    // One processor stays free for other calls.
    maxThreads: Math.max(1, Math.min(maxThreads, availableParallelism() - 1)),
    idleTimeout: idleMs,
    atomics: "disabled",
    recordTiming: false,
  });
}
