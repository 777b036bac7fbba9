/** What one caller may do. Both its certificate and its user must allow a call. */
import type { KeyRange, Operation, Transaction, KeyBounds } from "@synod/store/internal";
import { etcdError } from "../errors.ts";
import { findUser, root, type Accounts, type User } from "./accounts.ts";
import { mayUse, rangesOf } from "./granted-ranges.ts";

/** The permission in a client's certificate. */
export type Permission = "read" | "write" | "administer";

/** The user of every caller while logins are off. */
const anybody: User = { password: undefined, roles: [root] };

/** The methods whose names begin with `require` throw etcd's error if the caller lacks the permission. */
export class Caller {
  /** Undefined without a login. */
  readonly name: string | undefined;
  readonly #accounts: Accounts;
  readonly #user: User | undefined;
  readonly #permission: Permission;

  constructor(accounts: Accounts, name: string | undefined, permission: Permission) {
    this.name = name;
    this.#accounts = accounts;
    this.#permission = permission;
    if (!accounts.isEnabled) this.#user = anybody;
    else if (name !== undefined) this.#user = findUser(accounts, name);
  }

  /** Whether the caller may make every call of the store. */
  get isUnrestricted(): boolean {
    return this.isRoot && this.#permission !== "read";
  }

  get isRoot(): boolean {
    return this.#user?.roles.includes(root) === true;
  }

  /** The keys that the roles of the user allow it to write; undefined for all. */
  get writableRanges(): readonly KeyBounds[] | undefined {
    return this.isRoot ? undefined : rangesOf(this.#accounts, this.requireUser()).WRITE;
  }

  requireUser(): User {
    if (this.#user === undefined) throw etcdError(this.name === undefined ? "userEmpty" : "permissionDenied");
    return this.#user;
  }

  requireCertificate(permission: "write" | "administer"): void {
    if (this.#permission !== permission && this.#permission !== "administer") throw etcdError("permissionDenied");
  }

  requireAdministrator(): void {
    this.requireCertificate("write");
    if (!this.requireUser().roles.includes(root)) throw etcdError("permissionDenied");
  }

  /** While logins are off, only the certificate decides. Otherwise any client that may write could make itself root. */
  requireAccountChanges(): void {
    this.requireAdministrator();
    if (!this.#accounts.isEnabled) this.requireCertificate("administer");
  }

  /** Every user may use leases. */
  requireLeases(): void {
    this.requireCertificate("write");
    this.requireUser();
  }

  requireRead({ key, end }: KeyRange): void {
    if (this.isRoot) return;
    if (!mayUse(this.#accounts, this.requireUser(), "READ", key, end)) throw etcdError("permissionDenied");
  }

  requireWrite({ key, end }: KeyRange): void {
    this.requireCertificate("write");
    if (!mayUse(this.#accounts, this.requireUser(), "WRITE", key, end)) throw etcdError("permissionDenied");
  }

  /** Checks all operations of a transaction, because either of its lists may run. */
  requireTransaction({ compare, success, failure }: Transaction): void {
    if (this.isUnrestricted) return;
    for (const range of compare) this.requireRead(range);
    for (const operation of [...success, ...failure]) this.#requireOperation(operation);
  }

  #requireOperation(operation: Operation): void {
    if (operation.kind === "transaction") return this.requireTransaction(operation.transaction);
    if (operation.kind === "range") return this.requireRead(operation);
    const range = operation.kind === "put" ? { key: operation.key } : operation;
    this.requireWrite(range);
    if (operation.previous === true) this.requireRead(range);
  }
}
