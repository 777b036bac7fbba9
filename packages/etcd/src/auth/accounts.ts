/**
 * Users with their passwords and roles, and the permissions of each role. Each change returns new accounts, or throws
 * etcd's error that explains why the change is not possible.
 */
import { etcdError } from "../errors.ts";
import { isOpen } from "../ranges.ts";

export interface User {
  /** A salted hash; undefined for a user that needs a certificate. */
  readonly password: string | undefined;
  readonly roles: readonly string[];
  /** The revision of the accounts in which the password was set. Older tokens are invalid, even for the same password. */
  readonly since?: number;
}

export interface Grant {
  readonly type: "READ" | "WRITE" | "READWRITE";
  /** Key and end of the range in base64. The end is empty for a single key. */
  readonly key: string;
  readonly end: string;
}

export interface Accounts {
  readonly isEnabled: boolean;
  /** Grows with each change. */
  readonly revision: number;
  readonly users: Readonly<Record<string, User>>;
  readonly roles: Readonly<Record<string, readonly Grant[]>>;
  /** The key that signs tokens. It is replaced whenever logins are turned on. */
  readonly secret?: string | undefined;
}

export const noAccounts: Accounts = { isEnabled: false, revision: 1, users: {}, roles: {} };

/** The user that may do everything, and its role. */
export const root = "root";

export function enable(accounts: Accounts): Accounts {
  const user = accounts.users[root];
  if (user === undefined) throw etcdError("rootUserNotExist");
  if (!user.roles.includes(root)) throw etcdError("rootRoleNotExist");
  return accounts.isEnabled ? accounts : next(accounts, { isEnabled: true });
}

export function disable(accounts: Accounts): Accounts {
  return accounts.isEnabled ? next(accounts, { isEnabled: false, secret: undefined }) : accounts;
}

/** Adds users and roles from another cluster. Existing ones are not changed. */
export function merge(accounts: Accounts, added: Accounts): Accounts {
  const since = accounts.revision + 1;
  const newUsers = Object.entries(added.users).map(([name, user]) => [name, { ...user, since }] as const);
  const users = { ...Object.fromEntries(newUsers), ...accounts.users };
  const roles = { ...added.roles, ...accounts.roles };
  const isEnabled = accounts.isEnabled || added.isEnabled;
  const isSame =
    isEnabled === accounts.isEnabled &&
    Object.keys(users).length === Object.keys(accounts.users).length &&
    Object.keys(roles).length === Object.keys(accounts.roles).length;
  return isSame ? accounts : next(accounts, { isEnabled, users, roles });
}

export function addUser(accounts: Accounts, name: string, password: string | undefined): Accounts {
  if (name === "") throw etcdError("userEmpty");
  if (Object.hasOwn(accounts.users, name)) throw etcdError("userAlreadyExists");
  return withUser(accounts, name, { password, roles: [], since: accounts.revision + 1 });
}

export function deleteUser(accounts: Accounts, name: string): Accounts {
  if (accounts.isEnabled && name === root) throw etcdError("invalidAuthManagement");
  userOf(accounts, name);
  return next(accounts, { users: without(accounts.users, name) });
}

export function changePassword(accounts: Accounts, name: string, password: string): Accounts {
  const user = userOf(accounts, name);
  return withUser(accounts, name, {
    ...user,
    password: user.password === undefined ? undefined : password,
    since: accounts.revision + 1,
  });
}

export function grantRole(accounts: Accounts, name: string, role: string): Accounts {
  const user = userOf(accounts, name);
  if (role !== root) roleOf(accounts, role);
  if (user.roles.includes(role)) return accounts;
  return withUser(accounts, name, { ...user, roles: [...user.roles, role].sort() });
}

export function revokeRole(accounts: Accounts, name: string, role: string): Accounts {
  if (accounts.isEnabled && name === root && role === root) throw etcdError("invalidAuthManagement");
  const user = userOf(accounts, name);
  if (!user.roles.includes(role)) throw etcdError("roleNotGranted");
  return withUser(accounts, name, { ...user, roles: user.roles.filter((each) => each !== role) });
}

export function addRole(accounts: Accounts, name: string): Accounts {
  if (name === "") throw etcdError("roleEmpty");
  if (Object.hasOwn(accounts.roles, name)) throw etcdError("roleAlreadyExists");
  return next(accounts, { roles: { ...accounts.roles, [name]: [] } });
}

export function deleteRole(accounts: Accounts, name: string): Accounts {
  if (accounts.isEnabled && name === root) throw etcdError("invalidAuthManagement");
  roleOf(accounts, name);
  const users = Object.entries(accounts.users).map(([userName, user]) => [
    userName,
    { ...user, roles: user.roles.filter((role) => role !== name) },
  ]);
  return next(accounts, { roles: without(accounts.roles, name), users: Object.fromEntries(users) });
}

export function grantPermission(accounts: Accounts, name: string, grant: Grant): Accounts {
  const key = bytesOf(grant.key);
  const end = bytesOf(grant.end);
  const isRange = end.length > 0 && !isOpen(end);
  if (key.length === 0 || (isRange && Buffer.compare(key, end) >= 0)) throw etcdError("invalidAuthManagement");
  const before = roleOf(accounts, name);
  if (before.some((each) => isSame(each, grant) && each.type === grant.type)) return accounts;
  const others = before.filter((each) => !isSame(each, grant));
  const grants = [...others, grant].sort((one, other) => Buffer.compare(bytesOf(one.key), bytesOf(other.key)));
  return next(accounts, { roles: { ...accounts.roles, [name]: grants } });
}

export function revokePermission(accounts: Accounts, name: string, range: Omit<Grant, "type">): Accounts {
  const grants = roleOf(accounts, name);
  const left = grants.filter((each) => !isSame(each, range));
  if (left.length === grants.length) throw etcdError("permissionNotGranted");
  return next(accounts, { roles: { ...accounts.roles, [name]: left } });
}

export function findUser({ users }: Accounts, name: string): User | undefined {
  return Object.hasOwn(users, name) ? users[name] : undefined;
}

export function userOf(accounts: Accounts, name: string): User {
  const user = findUser(accounts, name);
  if (user === undefined) throw etcdError("userNotFound");
  return user;
}

export function roleOf({ roles }: Accounts, name: string): readonly Grant[] {
  const grants = Object.hasOwn(roles, name) ? roles[name] : undefined;
  if (grants === undefined) throw etcdError("roleNotFound");
  return grants;
}

function next(accounts: Accounts, changed: Partial<Accounts>): Accounts {
  return { ...accounts, ...changed, revision: accounts.revision + 1 };
}

function withUser(accounts: Accounts, name: string, user: User): Accounts {
  return next(accounts, { users: { ...accounts.users, [name]: user } });
}

function without<Value>(all: Readonly<Record<string, Value>>, name: string): Record<string, Value> {
  return Object.fromEntries(Object.entries(all).filter(([each]) => each !== name));
}

function isSame(one: Omit<Grant, "type">, other: Omit<Grant, "type">): boolean {
  return one.key === other.key && one.end === other.end;
}

function bytesOf(base64: string): Buffer {
  return Buffer.from(base64, "base64");
}
