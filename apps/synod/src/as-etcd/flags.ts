/** The flags of etcd 3.4 to 3.7, by what Synod does with them. */

const words = (text: string): readonly string[] => text.trim().split(/\s+/);

/** These work as in etcd. */
export const supported = [
  ...["name", "data-dir", "config-file", "version", "help", "log-format"],
  ...["listen-peer-urls", "listen-client-urls", "listen-client-http-urls", "listen-metrics-urls"],
  ...["initial-advertise-peer-urls", "advertise-client-urls", "initial-cluster", "initial-cluster-state"],
  ...["cert-file", "key-file", "trusted-ca-file", "client-cert-auth", "client-crl-file"],
  ...["peer-cert-file", "peer-key-file", "peer-trusted-ca-file", "peer-client-cert-auth", "peer-crl-file"],
  ...["cipher-suites", "tls-min-version", "tls-max-version"],
  ...["quota-backend-bytes", "auto-compaction-mode", "auto-compaction-retention", "max-request-bytes", "max-txn-ops"],
  ...["watch-progress-notify-interval", "max-learners", "force-new-cluster", "initial-cluster-token"],
  ...["election-timeout", "enable-grpc-gateway"],
] as const;
export type SupportedFlag = (typeof supported)[number];

/** These tune parts of etcd that Synod does not have, or ask for less protection than it gives anyway. */
export const ignored = words(`
  wal-dir snapshot-count snapshot-catchup-entries max-snapshots max-wals heartbeat-interval
  initial-election-tick-advance pre-vote strict-reconfig-check raft-read-timeout raft-write-timeout
  backend-bbolt-freelist-type backend-batch-interval backend-batch-limit bootstrap-defrag-threshold-megabytes
  compaction-batch-limit compaction-sleep-interval corrupt-check-time compact-hash-check-time downgrade-check-time
  max-concurrent-streams grpc-keepalive-min-time grpc-keepalive-interval grpc-keepalive-timeout socket-reuse-port
  socket-reuse-address feature-gates enable-v2 v2-deprecation cors unsafe-no-fsync
  client-cert-file client-key-file self-signed-cert-validity peer-skip-client-san-verification
  discovery-token discovery-dial-timeout discovery-request-timeout discovery-keepalive-time discovery-keepalive-timeout
  discovery-insecure-transport discovery-insecure-skip-tls-verify discovery-cert discovery-key discovery-cacert
  discovery-user discovery-password discovery-fallback discovery-proxy discovery-srv-name
  proxy-failure-wait proxy-refresh-interval proxy-dial-timeout proxy-write-timeout proxy-read-timeout
  metrics enable-pprof logger log-outputs log-output log-level log-package-levels debug enable-log-rotation
  log-rotation-config-json warning-apply-duration warning-unary-request-duration enable-distributed-tracing
  distributed-tracing-address distributed-tracing-service-name distributed-tracing-instance-id
  distributed-tracing-sampling-rate
  initial-corrupt-check compact-hash-check-enabled enable-lease-checkpoint enable-lease-checkpoint-persist
  txn-mode-write-with-shared-buffer stop-grpc-service-on-defrag snapshot-catch-up-entries enable-v2v3
`);

/** The other settings of a member, on which it depends whether a flag has an effect in etcd. */
export interface Circumstances {
  readonly hasPlainClients: boolean;
  readonly hasClientTls: boolean;
  readonly hasPeerTls: boolean;
  readonly isGiven: (flag: SupportedFlag) => boolean;
}

interface Refusal {
  readonly flags: readonly string[];
  /** Whether etcd would act on these flags; by default, always. */
  readonly hasEffect?: (member: Circumstances) => boolean;
  /** Whether a value asks for nothing that Synod lacks. An empty value never does. */
  readonly isHarmless?: (value: string) => boolean;
  readonly why: string;
}

const isOff = (value: string): boolean => readBoolean(value) === false;
const anyCertificate =
  "Synod accepts every certificate of the trusted authority; use an authority that signs only the allowed ones";
const noSelfSigned =
  "Synod makes no self-signed certificates; name certificates of your own, or use synod node with a secret";

export const refusals: readonly Refusal[] = [
  {
    // etcd has the first only in its file.
    flags: words("client-cert-allowed-cn client-cert-allowed-hostname"),
    hasEffect: ({ hasClientTls }) => hasClientTls,
    why: anyCertificate,
  },
  {
    flags: words("peer-cert-allowed-cn peer-cert-allowed-hostname"),
    hasEffect: ({ hasPeerTls }) => hasPeerTls,
    why: anyCertificate,
  },
  {
    flags: ["auto-tls"],
    hasEffect: ({ hasClientTls, isGiven }) => hasClientTls && !isGiven("cert-file"),
    isHarmless: isOff,
    why: noSelfSigned,
  },
  {
    flags: ["peer-auto-tls"],
    hasEffect: ({ hasPeerTls, isGiven }) => hasPeerTls && !isGiven("peer-cert-file"),
    isHarmless: isOff,
    why: noSelfSigned,
  },
  {
    flags: words("peer-client-cert-file peer-client-key-file"),
    hasEffect: ({ hasPeerTls }) => hasPeerTls,
    why: "a member has one certificate for both directions; name one for servers and clients in --peer-cert-file",
  },
  {
    flags: ["host-whitelist"],
    hasEffect: ({ hasPlainClients }) => hasPlainClients,
    isHarmless: (value) => value === "*",
    why: "Synod does not check the Host header of requests; use TLS",
  },
  {
    flags: ["auth-token"],
    isHarmless: (value) => value === "simple",
    why: "Synod signs tokens with a key of its own, and all members accept them; leave this flag out",
  },
  {
    flags: ["auth-token-ttl"],
    isHarmless: (value) => Number(value) >= 24 * 3600,
    why: "tokens of Synod are valid for 24 hours",
  },
  {
    flags: ["bcrypt-cost"],
    isHarmless: (value) => Number(value) <= 10,
    why: "Synod hashes passwords with the cost 10",
  },
  { flags: ["memory-mlock"], isHarmless: isOff, why: "Synod cannot keep its memory from being swapped; turn swap off" },
  {
    flags: words("discovery discovery-endpoints discovery-srv"),
    why: "Synod has no discovery; list the members in --initial-cluster",
  },
  { flags: ["proxy"], isHarmless: (value) => value === "off", why: "Synod cannot run as a proxy" },
];

/** These flags need no value. */
export const switches = words(`
  version help client-cert-auth peer-client-cert-auth auto-tls peer-auto-tls memory-mlock force-new-cluster
  initial-election-tick-advance pre-vote strict-reconfig-check socket-reuse-port socket-reuse-address enable-grpc-gateway
  enable-v2 unsafe-no-fsync peer-skip-client-san-verification discovery-insecure-transport
  discovery-insecure-skip-tls-verify enable-pprof debug enable-log-rotation enable-distributed-tracing
  initial-corrupt-check compact-hash-check-enabled enable-lease-checkpoint enable-lease-checkpoint-persist
  txn-mode-write-with-shared-buffer stop-grpc-service-on-defrag
`);

export const allFlags: readonly string[] = [...supported, ...ignored, ...refusals.flatMap(({ flags }) => flags)];

/** The words that Go accepts; undefined for others. */
export function readBoolean(text: string): boolean | undefined {
  return /^(1|t|true)$/i.test(text) ? true : /^(0|f|false)$/i.test(text) ? false : undefined;
}
