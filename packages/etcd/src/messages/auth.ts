/** Users, roles and their permissions: the messages of etcd's Auth service. */
import { bool, bytes, enumeration, int64, message, nested, repeated, string } from "../protobuf/message.ts";
import { ResponseHeader } from "./kv.ts";

const header = nested(1, ResponseHeader);

export const Permission = message({
  permType: enumeration(1, ["READ", "WRITE", "READWRITE"]),
  key: bytes(2),
  range_end: bytes(3),
});

export const AuthStatusResponse = message({ header, enabled: bool(2), authRevision: int64(3) });
export const AuthenticateRequest = message({ name: string(1), password: string(2) });
export const AuthenticateResponse = message({ header, token: string(2) });

export const AuthUserAddRequest = message({
  name: string(1),
  password: string(2),
  options: nested(3, message({ no_password: bool(1) })),
  hashedPassword: string(4),
});
/** A request that contains only the name of a user. */
export const NameRequest = message({ name: string(1) });
export const AuthUserChangePasswordRequest = message({
  name: string(1),
  password: string(2),
  hashedPassword: string(3),
});
export const AuthUserGrantRoleRequest = message({ user: string(1), role: string(2) });
export const AuthUserRevokeRoleRequest = message({ name: string(1), role: string(2) });
export const AuthUserGetResponse = message({ header, roles: repeated(string(2)) });
export const AuthUserListResponse = message({ header, users: repeated(string(2)) });

export const RoleRequest = message({ role: string(1) });
export const AuthRoleGetResponse = message({ header, perm: repeated(nested(2, Permission)) });
export const AuthRoleListResponse = message({ header, roles: repeated(string(2)) });
export const AuthRoleGrantPermissionRequest = message({ name: string(1), perm: nested(2, Permission) });
export const AuthRoleRevokePermissionRequest = message({ role: string(1), key: bytes(2), range_end: bytes(3) });
