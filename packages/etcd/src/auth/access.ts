/** Determines who calls and what that caller may do. */
import type { X509Certificate } from "node:crypto";
import { etcdError } from "../errors.ts";
import { findLogin, newStoredToken, withLogin } from "./stored-logins.ts";
import type { Call } from "../server/method.ts";
import type { EtcdStore } from "../store.ts";
import type { AccountStorage } from "./account-storage.ts";
import { storageOf } from "./accounts-key.ts";
import { findUser, type Accounts } from "./accounts.ts";
import { Caller, type Permission } from "./caller.ts";
import { GuardedStore } from "./guarded-store.ts";
import { KnownAccounts, type Change } from "./known-accounts.ts";
import { noPasswordUser, Passwords } from "./passwords.ts";
import { signToken, tokenMs, VerifiedTokens } from "./tokens.ts";

export type { Permission };

export interface AccessOptions {
  /** By default, the place of the accounts in the given store. */
  readonly storage?: AccountStorage;
  /** Returns the permission in a client's certificate; by default, every certificate allows everything. */
  readonly permissionOf?: ((certificate: X509Certificate) => Permission) | undefined;
  /** Tokens are valid only in the cluster with this id. */
  readonly clusterId?: bigint;
  readonly maxPasswordChecks?: number | undefined;
  readonly certificatesNameUsers?: boolean | undefined;
}

export class Access {
  readonly passwords: Passwords;
  readonly #store: EtcdStore;
  readonly #known: KnownAccounts;
  readonly #permissionOf: (certificate: X509Certificate) => Permission;
  readonly #clusterId: bigint;
  readonly #tokens: VerifiedTokens;
  readonly #certificatesNameUsers: boolean;

  constructor(store: EtcdStore, options: AccessOptions = {}) {
    const { storage, permissionOf, clusterId = 0n, maxPasswordChecks, certificatesNameUsers = true } = options;
    this.#certificatesNameUsers = certificatesNameUsers;
    this.passwords = new Passwords(maxPasswordChecks);
    this.#store = store;
    this.#known = new KnownAccounts(storage ?? storageOf(store));
    this.#permissionOf = permissionOf ?? (() => "administer");
    this.#clusterId = clusterId;
    this.#tokens = new VerifiedTokens(clusterId);
  }

  close(): void {
    this.#known.close();
    this.passwords.close();
  }

  /** Resolves when the accounts are known. Rejects if they are unreadable. */
  async ready(): Promise<void> {
    await this.#known.ready();
  }

  /** False as long as this node does not know it. */
  get hasLoginsOff(): boolean {
    return this.#known.isReady && !this.accounts.isEnabled;
  }

  /** The accounts as this node knows them, after `ready`. */
  get accounts(): Accounts {
    return this.#known.accounts;
  }

  /** The accounts with all changes that any node has acknowledged. */
  refresh(): Promise<Accounts> {
    return this.#known.refresh();
  }

  /** Like `refresh`, with the revision that the store had at the same moment. */
  withRevision(): ReturnType<KnownAccounts["withRevision"]> {
    return this.#known.withRevision();
  }

  /** Changes the accounts. If another change is made at the same time, this one is repeated on top of it. */
  change(change: Change): Promise<void> {
    return this.#known.change(change);
  }

  /** Determines what the caller may do. Rejects with etcd's error for an invalid token. */
  async of(call: Call): Promise<Caller> {
    const known = this.#knownCaller(await this.#known.ready(), call);
    return known ?? this.callerIn(await this.refresh(), call);
  }

  /** What the caller may do according to these accounts. @throws GrpcError for an invalid token */
  callerIn(accounts: Accounts, call: Call): Caller {
    const caller = this.#knownCaller(accounts, call);
    if (caller === undefined) throw etcdError("invalidAuthToken");
    return caller;
  }

  /**
   * Rejects unless both the user and the certificate of the caller allow changes of the cluster and reading all data.
   */
  async requireAdministration(call: Call): Promise<void> {
    const caller = await this.of(call);
    caller.requireAdministrator();
    caller.requireCertificate("administer");
  }

  /**
   * The store with the permissions of the caller. Usually the accounts are already known, and the result is available
   * immediately. @throws GrpcError
   */
  storeFor(call: Call, store = this.#store): EtcdStore | Promise<EtcdStore> {
    const known = this.#known.isReady ? this.#knownCaller(this.accounts, call) : undefined;
    return known === undefined ? this.of(call).then((caller) => storeOf(caller, store)) : storeOf(known, store);
  }

  /** Creates a token for a user with this password. */
  async login(name: string, password: string): Promise<string> {
    let accounts = await this.refresh();
    for (;;) {
      const checked = hashOf(accounts, name);
      if (!(await this.passwords.matches(password, checked))) throw etcdError("authFailed");
      const until = Date.now() + tokenMs;
      // The password may have changed during the check. Then the new one is checked.
      const isChecked = (now: Accounts): boolean => hashOf(now, name) === checked;
      if (this.#known.isInKey) {
        const token = newStoredToken();
        await this.change((now) => (isChecked(now) ? withLogin(now, token, name, until) : now));
        accounts = this.accounts;
        if (findLogin(accounts, token) !== undefined) return token;
      } else {
        // Accounts from an earlier store get their secret with the first write.
        if (accounts.secret === undefined) await this.change((same) => same);
        accounts = await this.refresh();
        const token = signToken(accounts, this.#clusterId, { user: name, revision: accounts.revision, until });
        if (isChecked(accounts) && token !== undefined) return token;
      }
    }
  }

  /**
   * Undefined if the token is unknown to these accounts, or newer than they are: clients spread their calls over all
   * nodes. @throws GrpcError for a token that has expired
   */
  #knownCaller(accounts: Accounts, call: Call): Caller | undefined {
    const { certificate, commonName } = call.peer;
    const permission = certificate === undefined ? "administer" : this.#permissionOf(certificate);
    if (!accounts.isEnabled) return new Caller(accounts, undefined, permission);
    const token = tokenOf(call);
    if (token === undefined)
      return new Caller(accounts, this.#certificatesNameUsers ? commonName : undefined, permission);
    const claims = this.#tokens.claimsOf(accounts, token);
    if (claims !== undefined && claims.revision > accounts.revision) return undefined;
    const login = claims ?? findLogin(accounts, token);
    if (login === undefined) return undefined;
    if (login.until <= Date.now()) throw etcdError("invalidAuthToken");
    return new Caller(accounts, login.user, permission);
  }
}

function storeOf(caller: Caller, store: EtcdStore): EtcdStore {
  return caller.isUnrestricted ? store : new GuardedStore(store, caller);
}

/** The hash of the password of a user. @throws GrpcError if the user cannot log in */
function hashOf(accounts: Accounts, name: string): string {
  if (!accounts.isEnabled) throw etcdError("authNotEnabled");
  const user = findUser(accounts, name);
  if (user === undefined) throw etcdError("authFailed");
  if (user.password === undefined) throw noPasswordUser();
  return user.password;
}

function tokenOf(call: Call): string | undefined {
  // The second name is the one that the JSON gateway of etcd takes for the header `token` of gRPC.
  const shown = call.header("token") ?? call.header("grpc-metadata-token") ?? call.header("authorization");
  return shown?.replace(/^Bearer /, "");
}
