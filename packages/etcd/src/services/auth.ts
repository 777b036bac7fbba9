/**
 * etcd's Auth service.
 */
import {
  addRole,
  addUser,
  changePassword,
  deleteRole,
  deleteUser,
  disable,
  enable,
  grantPermission,
  grantRole,
  revokePermission,
  revokeRole,
  roleOf,
  root,
  userOf,
  type Accounts,
} from "../auth/accounts.ts";
import type { Change } from "../auth/known-accounts.ts";
import { givenHash } from "../auth/passwords.ts";
import { etcdError } from "../errors.ts";
import {
  AuthenticateRequest,
  AuthenticateResponse,
  AuthRoleGetResponse,
  AuthRoleGrantPermissionRequest,
  AuthRoleListResponse,
  AuthRoleRevokePermissionRequest,
  AuthStatusResponse,
  AuthUserAddRequest,
  AuthUserChangePasswordRequest,
  AuthUserGetResponse,
  AuthUserGrantRoleRequest,
  AuthUserListResponse,
  AuthUserRevokeRoleRequest,
  NameRequest,
  RoleRequest,
} from "../messages/auth.ts";
import { HeaderOnly, Nothing } from "../messages/cluster.ts";
import type { MessageType } from "../protobuf/message.ts";
import { unary, type Call, type Method } from "../server/method.ts";
import type { Context } from "./context.ts";

const path = "/etcdserverpb.Auth";

export function authMethods(context: Context): readonly Method[] {
  const { access } = context;
  /** The accounts with all acknowledged changes, and what they allow the caller. */
  const newest = async (call: Call) => {
    const accounts = await access.refresh();
    return { accounts, caller: access.callerIn(accounts, call) };
  };
  /** A method that changes the accounts. Only the root role may use it. */
  const changing = <Request>(
    name: string,
    route: string,
    type: MessageType<Request, unknown>,
    prepare: (request: Request) => Promise<Change> | Change,
  ): Method =>
    unary(`${path}/${name}`, [`/v3/auth/${route}`], type, HeaderOnly, async (request, call) => {
      (await newest(call)).caller.requireAccountChanges();
      const change = await prepare(request);
      await access.change((accounts) => {
        // The caller may have lost the permission while a password was hashed.
        access.callerIn(accounts, call).requireAccountChanges();
        return change(accounts);
      });
      // A failed read must not hide that the change succeeded.
      return { header: await context.headerNow(call).catch(() => context.header(context.knownRevision)) };
    });
  const asAdministrator = async (call: Call): Promise<Accounts> => {
    const { accounts, caller } = await newest(call);
    caller.requireAdministrator();
    return accounts;
  };
  return [
    changing("AuthEnable", "enable", Nothing, () => enable),
    changing("AuthDisable", "disable", Nothing, () => disable),
    unary(`${path}/AuthStatus`, ["/v3/auth/status"], Nothing, AuthStatusResponse, async (_, call) => {
      // As in etcd, this needs no login.
      const { isEnabled, revision } = (await newest(call)).accounts;
      return { header: await context.headerNow(call), enabled: isEnabled, authRevision: revision };
    }),
    unary(
      `${path}/Authenticate`,
      ["/v3/auth/authenticate"],
      AuthenticateRequest,
      AuthenticateResponse,
      async ({ name, password }, call) => {
        const token = await access.login(name, password);
        return { header: await context.headerNow(call), token };
      },
    ),
    changing("UserAdd", "user/add", AuthUserAddRequest, async ({ name, password, hashedPassword, options }) => {
      if (options?.no_password === true) return (accounts) => addUser(accounts, name, undefined);
      const isHashed = password === "" && hashedPassword !== "";
      const hashed = isHashed ? givenHash(hashedPassword) : await access.passwords.hash(password);
      return (accounts) => addUser(accounts, name, hashed);
    }),
    unary(`${path}/UserGet`, ["/v3/auth/user/get"], NameRequest, AuthUserGetResponse, async ({ name }, call) => {
      const { accounts, caller } = await newest(call);
      if (caller.name !== name) caller.requireAdministrator();
      return { header: await context.headerNow(call), roles: userOf(accounts, name).roles };
    }),
    unary(`${path}/UserList`, ["/v3/auth/user/list"], Nothing, AuthUserListResponse, async (_, call) => {
      const { users } = await asAdministrator(call);
      return { header: await context.headerNow(call), users: Object.keys(users).sort() };
    }),
    changing(
      "UserDelete",
      "user/delete",
      NameRequest,
      ({ name }) =>
        (accounts) =>
          deleteUser(accounts, name),
    ),
    changing("UserChangePassword", "user/changepw", AuthUserChangePasswordRequest, async (request) => {
      const { name, password, hashedPassword } = request;
      // As in etcd, no password matches afterwards if the request has neither.
      const hashed = password === "" ? givenHash(hashedPassword) : await access.passwords.hash(password);
      return (accounts) => changePassword(accounts, name, hashed);
    }),
    changing("UserGrantRole", "user/grant", AuthUserGrantRoleRequest, ({ user, role }) => (accounts) => {
      return grantRole(accounts, user, role);
    }),
    changing("UserRevokeRole", "user/revoke", AuthUserRevokeRoleRequest, ({ name, role }) => (accounts) => {
      return revokeRole(accounts, name, role);
    }),
    changing(
      "RoleAdd",
      "role/add",
      NameRequest,
      ({ name }) =>
        (accounts) =>
          addRole(accounts, name),
    ),
    unary(`${path}/RoleGet`, ["/v3/auth/role/get"], RoleRequest, AuthRoleGetResponse, async ({ role }, call) => {
      const { accounts, caller } = await newest(call);
      if (!caller.isRoot && !caller.requireUser().roles.includes(role)) throw etcdError("permissionDenied");
      const grants = roleOf(accounts, role);
      // The root role may use all keys, whatever it was granted.
      const perm =
        role === root
          ? [{ permType: "READWRITE" as const, range_end: Uint8Array.of(0) }]
          : grants.map(({ type, key, end }) => ({
              permType: type,
              key: Buffer.from(key, "base64"),
              range_end: Buffer.from(end, "base64"),
            }));
      return { header: await context.headerNow(call), perm };
    }),
    unary(`${path}/RoleList`, ["/v3/auth/role/list"], Nothing, AuthRoleListResponse, async (_, call) => {
      const { roles } = await asAdministrator(call);
      return { header: await context.headerNow(call), roles: Object.keys(roles).sort() };
    }),
    changing(
      "RoleDelete",
      "role/delete",
      RoleRequest,
      ({ role }) =>
        (accounts) =>
          deleteRole(accounts, role),
    ),
    changing("RoleGrantPermission", "role/grant", AuthRoleGrantPermissionRequest, ({ name, perm }) => {
      if (perm === undefined || perm.permType === "unrecognized") throw etcdError("permissionNotGiven");
      const grant = { type: perm.permType, key: base64Of(perm.key), end: base64Of(perm.range_end) };
      return (accounts) => grantPermission(accounts, name, grant);
    }),
    changing("RoleRevokePermission", "role/revoke", AuthRoleRevokePermissionRequest, ({ role, key, range_end }) => {
      const range = { key: base64Of(key), end: base64Of(range_end) };
      return (accounts) => revokePermission(accounts, role, range);
    }),
  ];
}

function base64Of(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString("base64");
}
