/**
 * The errors of etcd. Clients recognize an error by its exact text, so text and code must be the same as in etcd's
 * `rpctypes/error.go`.
 */

/** The gRPC codes that are used here. */
export const codes = {
  ok: 0,
  cancelled: 1,
  unknown: 2,
  invalidArgument: 3,
  deadlineExceeded: 4,
  notFound: 5,
  permissionDenied: 7,
  resourceExhausted: 8,
  failedPrecondition: 9,
  outOfRange: 11,
  unimplemented: 12,
  internal: 13,
  unavailable: 14,
  unauthenticated: 16,
} as const;

/** The name of a code, such as "PermissionDenied". */
export function nameOfCode(code: number): string {
  const [name = "unknown"] = Object.entries(codes).find(([, each]) => each === code) ?? [];
  return name.charAt(0).toUpperCase() + name.slice(1);
}

export class GrpcError extends Error {
  override readonly name = "GrpcError";
  readonly code: number;
  /** Which of etcd's errors this is. Several share a code, and the protocol tells them apart only by their text. */
  readonly reason: EtcdErrorName | undefined;

  constructor(code: number, message: string) {
    super(message);
    this.code = code;
    this.reason = reasons.get(message);
  }
}

/** The error for a failure whose effect is not known, such as an answer that is too large for JSON. */
export function unexpected(failure: unknown): GrpcError {
  const why = failure instanceof Error ? failure.message : String(failure);
  return new GrpcError(codes.unknown, `synod: ${why}; the call may have taken effect`);
}

const texts = {
  emptyKey: ["invalidArgument", "etcdserver: key is not provided"],
  keyNotFound: ["invalidArgument", "etcdserver: key not found"],
  valueProvided: ["invalidArgument", "etcdserver: value is provided"],
  leaseProvided: ["invalidArgument", "etcdserver: lease is provided"],
  tooManyOps: ["invalidArgument", "etcdserver: too many operations in txn request"],
  duplicateKey: ["invalidArgument", "etcdserver: duplicate key given in txn request"],
  invalidSortOption: ["invalidArgument", "etcdserver: invalid sort option"],
  compacted: ["outOfRange", "etcdserver: mvcc: required revision has been compacted"],
  futureRevision: ["outOfRange", "etcdserver: mvcc: required revision is a future revision"],
  noSpace: ["resourceExhausted", "etcdserver: mvcc: database space exceeded"],
  leaseNotFound: ["notFound", "etcdserver: requested lease not found"],
  leaseExists: ["failedPrecondition", "etcdserver: lease already exists"],
  leaseTtlTooLarge: ["outOfRange", "etcdserver: too large lease TTL"],
  watchCanceled: ["cancelled", "etcdserver: watch canceled"],
  memberExists: ["failedPrecondition", "etcdserver: member ID already exist"],
  memberNotFound: ["notFound", "etcdserver: member not found"],
  memberNotLearner: ["failedPrecondition", "etcdserver: can only promote a learner member"],
  learnerNotReady: ["failedPrecondition", "etcdserver: can only promote a learner member which is in sync with leader"],
  tooManyLearners: ["failedPrecondition", "etcdserver: too many learner members in cluster"],
  notEnoughStarted: ["failedPrecondition", "etcdserver: re-configuration failed due to not enough started members"],
  peerUrlsExist: ["failedPrecondition", "etcdserver: Peer URLs already exists"],
  memberBadUrls: ["invalidArgument", "etcdserver: given member URLs are invalid"],
  requestTooLarge: ["invalidArgument", "etcdserver: request is too large"],
  tooManyRequests: ["resourceExhausted", "etcdserver: too many requests"],
  rootUserNotExist: ["failedPrecondition", "etcdserver: root user does not exist"],
  rootRoleNotExist: ["failedPrecondition", "etcdserver: root user does not have root role"],
  userAlreadyExists: ["failedPrecondition", "etcdserver: user name already exists"],
  userEmpty: ["invalidArgument", "etcdserver: user name is empty"],
  userNotFound: ["failedPrecondition", "etcdserver: user name not found"],
  roleAlreadyExists: ["failedPrecondition", "etcdserver: role name already exists"],
  roleNotFound: ["failedPrecondition", "etcdserver: role name not found"],
  roleEmpty: ["invalidArgument", "etcdserver: role name is empty"],
  authFailed: ["invalidArgument", "etcdserver: authentication failed, invalid user ID or password"],
  permissionNotGiven: ["invalidArgument", "etcdserver: permission not given"],
  permissionDenied: ["permissionDenied", "etcdserver: permission denied"],
  roleNotGranted: ["failedPrecondition", "etcdserver: role is not granted to the user"],
  permissionNotGranted: ["failedPrecondition", "etcdserver: permission is not granted to the role"],
  authNotEnabled: ["failedPrecondition", "etcdserver: authentication is not enabled"],
  invalidAuthToken: ["unauthenticated", "etcdserver: invalid auth token"],
  invalidAuthManagement: ["invalidArgument", "etcdserver: invalid auth management"],
  authOldRevision: ["invalidArgument", "etcdserver: revision of auth store is old"],
  noLeader: ["unavailable", "etcdserver: no leader"],
  notLeader: ["failedPrecondition", "etcdserver: not leader"],
  badLeaderTransferee: ["failedPrecondition", "etcdserver: bad leader transferee"],
  stopped: ["unavailable", "etcdserver: server stopped"],
  timeout: ["unavailable", "etcdserver: request timed out"],
  wrongDowngradeVersionFormat: ["invalidArgument", "etcdserver: wrong downgrade target version format"],
  invalidDowngradeTargetVersion: ["invalidArgument", "etcdserver: invalid downgrade target version"],
} as const satisfies Readonly<Record<string, readonly [keyof typeof codes, string]>>;

export type EtcdErrorName = keyof typeof texts;

const reasons = new Map<string, EtcdErrorName>(
  Object.entries(texts).map(([name, [, text]]) => [text, name as EtcdErrorName]),
);

export function etcdError(name: EtcdErrorName): GrpcError {
  const [code, text] = texts[name];
  return new GrpcError(codes[code], text);
}
