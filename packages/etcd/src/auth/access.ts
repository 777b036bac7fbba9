/** Determines who calls and what that caller may do. */
import type { X509Certificate } from "node:crypto";
import { etcdError, GrpcError } from "../errors.ts";
import type { Call } from "../server/method.ts";
import { asked, optionsOf } from "../server/asking.ts";
import { isRefusal, type ReadOptions, type Store } from "../store.ts";
import { findUser, type Accounts } from "./accounts.ts";
import { Caller, type Permission } from "./caller.ts";
import { accountsOf, KnownAccounts, type Change } from "./known-accounts.ts";
import { noPasswordUser, Passwords } from "./passwords.ts";
import { signToken, tokenMs, VerifiedTokens } from "./tokens.ts";

export type { Permission };

/** How often a call is checked and sent again, because the accounts have changed meanwhile. */
const maxTries = 20;

export interface AccessOptions {
  /** Returns the permission in a client's certificate; by default, every certificate allows everything. */
  readonly permissionOf?: ((certificate: X509Certificate) => Permission) | undefined;
  /** Tokens are valid only in the cluster with this id. */
  readonly clusterId?: bigint;
  readonly maxPasswordChecks?: number | undefined;
  readonly certificatesNameUsers?: boolean | undefined;
}

export class Access {
  readonly passwords: Passwords;
  readonly #closing = new AbortController();
  readonly #known: KnownAccounts;
  readonly #permissionOf: (certificate: X509Certificate) => Permission;
  readonly #clusterId: bigint;
  readonly #tokens: VerifiedTokens;
  readonly #certificatesNameUsers: boolean;

  constructor(store: Store, options: AccessOptions = {}) {
    const { permissionOf, clusterId = 0n, maxPasswordChecks, certificatesNameUsers = true } = options;
    this.#certificatesNameUsers = certificatesNameUsers;
    this.passwords = new Passwords(maxPasswordChecks);
    this.#known = new KnownAccounts(store);
    this.#permissionOf = permissionOf ?? (() => "administer");
    this.#clusterId = clusterId;
    this.#tokens = new VerifiedTokens(clusterId);
    void this.#known.follow(this.#closing.signal);
  }

  close(): void {
    this.#closing.abort();
    this.passwords.close();
  }

  /** The accounts as this node knows them. Rejects if they are unreadable. */
  async known(): Promise<Accounts> {
    return accountsOf(this.#known.present ?? (await this.#known.reread()));
  }

  /** See `EtcdServer.followLogins`. */
  followLogins(listener: (areOff: boolean) => void): void {
    this.#known.changed = () => listener(this.#known.present?.accounts?.isEnabled === false);
    this.#known.changed();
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

  /** What the caller may do as far as this node knows, for calls that need no majority. Rejects with etcd's error for an invalid token. */
  async of(call: Call): Promise<Caller> {
    const known = this.#knownCaller(await this.known(), call);
    return known ?? this.callerIn(await this.refresh(), call);
  }

  /** What the caller may do according to these accounts. @throws GrpcError for an invalid token */
  callerIn(accounts: Accounts, call: Call): Caller {
    const caller = this.#knownCaller(accounts, call);
    if (caller === undefined) throw etcdError("invalidAuthToken");
    return caller;
  }

  /**
   * Checks a call of the store against the accounts of the slot in which it runs. The check uses this node's copy, and the store
   * refuses the call if that was outdated. Then both are repeated.
   *
   * @param check throws if the caller lacks a permission
   */
  async run<Answer>(
    call: Call,
    check: (caller: Caller) => void,
    use: (store: Store, caller: Caller) => Promise<Answer>,
    options?: ReadOptions,
  ): Promise<Answer> {
    let copy = this.#known.present ?? (await this.#known.reread());
    for (let tries = 1; ; tries++) {
      try {
        const accounts = accountsOf(copy);
        let caller: Caller;
        try {
          check((caller = this.callerIn(accounts, call)));
        } catch (refusal) {
          // Newer accounts may allow the call. Clients use a new token at once on all nodes, also for serializable reads.
          const isOfToken = refusal instanceof GrpcError && refusal.reason === "invalidAuthToken";
          await copy.store.status(isOfToken ? optionsOf(call) : options);
          throw refusal;
        }
        return await use(copy.store, caller);
      } catch (failure) {
        if (!isRefusal(failure, "accountsChanged") || tries === maxTries) throw failure;
      }
      const { present = copy } = this.#known;
      copy = present === copy ? await this.#known.reread() : present;
    }
  }

  /** Checks a call against the newest accounts, before work that is no single call of the store. Rejects with a GrpcError. */
  async confirm(call: Call, check: (caller: Caller) => void): Promise<void> {
    const options = optionsOf(call);
    await asked(this.run(call, check, (store) => store.status(options), options));
  }

  /** Rejects unless both the user and the certificate of the caller allow changes of the cluster and reading all data. */
  requireAdministration(call: Call): Promise<void> {
    return this.confirm(call, (caller) => {
      caller.requireAdministrator();
      caller.requireCertificate("administer");
    });
  }

  /** Creates a token for a user with this password. */
  async login(name: string, password: string): Promise<string> {
    let accounts = await this.refresh();
    for (;;) {
      const checked = hashOf(accounts, name);
      if (!(await this.passwords.matches(password, checked))) throw etcdError("authFailed");
      const until = Date.now() + tokenMs;
      // Accounts from an earlier store get their secret with the first write.
      if (accounts.secret === undefined) await this.change((same) => same);
      accounts = await this.refresh();
      const token = signToken(accounts, this.#clusterId, { user: name, revision: accounts.revision, until });
      // The password may have changed during the check. Then the new one is checked.
      if (hashOf(accounts, name) === checked && token !== undefined) return token;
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
    if (claims === undefined || claims.revision > accounts.revision) return undefined;
    if (claims.until <= Date.now()) throw etcdError("invalidAuthToken");
    return new Caller(accounts, claims.user, permission);
  }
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
