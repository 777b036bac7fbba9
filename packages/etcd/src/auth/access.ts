/**
 * Determines who calls and what that user may do. The accounts are stored in the key-value store under the empty key,
 * which clients of etcd cannot name and which no range of theirs contains. So all nodes have the same accounts, and a
 * backup contains them.
 */
import { createHash, randomBytes, type X509Certificate } from "node:crypto";
import { codes, etcdError, GrpcError } from "../errors.ts";
import type { Call } from "../server/method.ts";
import { asked } from "../services/asking.ts";
import type { EtcdStore, KeyRecord } from "../store.ts";
import { noAccounts, type Accounts } from "./accounts.ts";
import { anybody, anyReader, Caller, Reader } from "./caller.ts";
import { GuardedStore } from "./guarded-store.ts";
import { isPassword } from "./passwords.ts";

const place = new Uint8Array(0);

/**
 * How long a token is valid, in milliseconds, and how many tokens are valid at a time. The oldest are forgotten first.
 */
const loginMs = 24 * 60 * 60 * 1000;
const mostLogins = 1000;
/** How often a change is repeated because another one was made at the same time. */
const triesOfChange = 20;

/** The permission in a client's certificate. */
export type Permission = "read" | "write" | "administer";

export class Access {
  readonly #store: EtcdStore;
  readonly #permissionOf: (certificate: X509Certificate) => Permission;
  readonly #closing = new AbortController();
  #accounts: Accounts = noAccounts;
  /** The revision in which the accounts were last written; 0 when they never were. */
  #written = 0;
  #ready: Promise<void> | undefined;
  /** Whether the accounts are known and being followed. */
  #isKnown = false;

  /**
   * @param permissionOf returns the permission in a client's certificate; by default, every certificate allows
   *   everything
   */
  constructor(store: EtcdStore, permissionOf: (certificate: X509Certificate) => Permission = () => "administer") {
    this.#store = store;
    this.#permissionOf = permissionOf;
  }

  close(): void {
    this.#closing.abort();
  }

  /** Determines what the caller may do. Rejects with etcd's error for an invalid token. */
  async of(call: Call): Promise<Caller> {
    await this.ready();
    // Another node may have just created the token. Clients spread their calls over all nodes.
    if (this.#hasUnknownToken(call)) await this.#catchUp();
    return this.#callerOf(call);
  }

  #hasUnknownToken(call: Call): boolean {
    const token = this.#accounts.isEnabled ? tokenOf(call) : undefined;
    return token !== undefined && this.#loginOf(token) === undefined;
  }

  #callerOf(call: Call): Caller {
    const { certificate } = call.peer;
    if (certificate !== undefined && this.#permissionOf(certificate) === "read") {
      return this.#accounts.isEnabled ? new Reader(this.#accounts, this.#nameOf(call)) : anyReader;
    }
    return this.#accounts.isEnabled ? new Caller(this.#accounts, this.#nameOf(call)) : anybody;
  }

  /**
   * Rejects unless both the user and the certificate of the caller allow changes of the cluster and reading all data.
   */
  async requireAdministration(call: Call): Promise<void> {
    (await this.of(call)).requireAdministrator();
    const { certificate } = call.peer;
    if (certificate !== undefined && this.#permissionOf(certificate) !== "administer")
      throw etcdError("permissionDenied");
  }

  /**
   * The store with the permissions of the caller. Usually the accounts are already known, and the result is available
   * immediately. @throws GrpcError
   */
  storeFor(call: Call): EtcdStore | Promise<EtcdStore> {
    if (this.#isKnown && !this.#hasUnknownToken(call)) return this.#storeOf(this.#callerOf(call));
    return this.of(call).then((caller) => this.#storeOf(caller));
  }

  #storeOf(caller: Caller): EtcdStore {
    return caller === anybody ? this.#store : new GuardedStore(this.#store, caller);
  }

  /** Resolves when the accounts are known. */
  ready(): Promise<void> {
    return (this.#ready ??= this.#follow());
  }

  get accounts(): Accounts {
    return this.#accounts;
  }

  /** Changes the accounts. If another change is made at the same time, this one is repeated on top of it. */
  async change(change: (accounts: Accounts) => Accounts): Promise<void> {
    for (let tries = 0; tries < triesOfChange; tries++) {
      const changed = change(this.#accounts);
      if (changed === this.#accounts) return;
      const value = Buffer.from(JSON.stringify(changed));
      const { revision, succeeded, replies } = await asked(
        this.#store.transact({
          compare: [{ key: place, target: "modRevision", is: "equal", operand: this.#written }],
          success: [{ kind: "put", key: place, value }],
          failure: [{ kind: "range", key: place }],
        }),
      );
      const [reply] = replies;
      if (succeeded) return this.#take(changed, revision);
      if (reply?.kind === "range") this.#read(reply.records[0]);
    }
    throw etcdError("timeout");
  }

  /** Creates a token for a user with this password. */
  async login(name: string, password: string): Promise<string> {
    // Another node may have just added the user or changed the password.
    await this.#catchUp();
    if (!this.#accounts.isEnabled) throw etcdError("authNotEnabled");
    const user = Object.hasOwn(this.#accounts.users, name) ? this.#accounts.users[name] : undefined;
    if (user === undefined) throw etcdError("authFailed");
    if (user.password === undefined) {
      const text = "auth: authentication failed, password was given for no password user";
      throw new GrpcError(codes.unknown, text);
    }
    if (!(await isPassword(password, user.password))) throw etcdError("authFailed");
    const token = randomBytes(18).toString("base64url");
    const now = Date.now();
    const login = { user: name, sha256: sha256Of(token), until: now + loginMs };
    await this.change((accounts) => {
      const others = accounts.logins.filter(({ until }) => until > now).slice(1 - mostLogins);
      return { ...accounts, logins: [...others, login] };
    });
    return token;
  }

  #nameOf(call: Call): string | undefined {
    const token = tokenOf(call);
    if (token === undefined) return call.peer.commonName;
    const login = this.#loginOf(token);
    if (login === undefined || login.until <= Date.now()) throw etcdError("invalidAuthToken");
    return login.user;
  }

  #loginOf(token: string): Accounts["logins"][number] | undefined {
    const sha256 = sha256Of(token);
    return this.#accounts.logins.find((each) => each.sha256 === sha256);
  }

  /** Reads the accounts with all changes that any node has acknowledged. Resolves with the revision of the store. */
  async #catchUp(): Promise<number> {
    const { records, revision } = await asked(this.#store.range({ key: place }));
    this.#read(records[0]);
    return revision;
  }

  /** Reads the accounts, and then follows their changes. */
  async #follow(): Promise<void> {
    try {
      const revision = await this.#catchUp();
      this.#isKnown = true;
      void this.#hear(revision);
    } catch (failure) {
      this.#ready = undefined;
      throw failure;
    }
  }

  async #hear(revision: number): Promise<void> {
    const { signal } = this.#closing;
    try {
      for await (const { changes } of this.#store.changes({ key: place, from: revision + 1, signal })) {
        for (const { record } of changes) this.#read(record);
      }
    } catch {
      // The next caller reads the accounts again. Its call fails if that is not possible.
      this.#isKnown = false;
      this.#ready = undefined;
    }
  }

  #read(record: KeyRecord | undefined): void {
    if (record === undefined || record.value.length === 0 || record.modRevision <= this.#written) return;
    this.#take(JSON.parse(Buffer.from(record.value).toString()) as Accounts, record.modRevision);
  }

  #take(accounts: Accounts, written: number): void {
    if (written <= this.#written) return;
    this.#accounts = accounts;
    this.#written = written;
  }
}

function tokenOf(call: Call): string | undefined {
  // The second name is the one that the JSON gateway of etcd takes for the header `token` of gRPC.
  const shown = call.header("token") ?? call.header("grpc-metadata-token") ?? call.header("authorization");
  return shown?.replace(/^Bearer /, "");
}

function sha256Of(token: string): string {
  return createHash("sha256").update(token).digest("base64");
}
