/** The settings that can also be given by an environment variable or a flag. */
import type { Variable } from "./settings.ts";

const network = [
  {
    name: "tls",
    path: ["tls"],
    value: "plain",
    about: "Use no TLS: anybody on the network can read and change the data",
  },
  {
    name: "secret-file",
    path: ["secretFile"],
    value: "FILE",
    about: "The file with the secret from which peers and their clients make their certificates",
  },
  { name: "certificate", path: ["tls", "certificate"], value: "FILE", about: "The node's or client's own certificate" },
  { name: "key", path: ["tls", "key"], value: "FILE", about: "The key of the certificate" },
  {
    name: "authority",
    path: ["tls", "authority"],
    value: "FILE",
    about: "The certificate of the authority that signed all certificates of the cluster",
  },
  {
    name: "crl",
    path: ["tls", "crl"],
    protects: "revoked certificates would be accepted",
    value: "FILE",
    about: "The authority's list of revoked certificates, in PEM or DER",
  },
] as const satisfies readonly Variable[];

/** The variables of a node. Later ones take precedence. */
export const nodeVariables = [
  {
    name: "peers",
    path: ["peers"],
    value: "HOST[:PORT],...",
    form: "list",
    about: "All nodes, including this one. They form a cluster, and replace a node that has lost its data",
  },
  {
    name: "name",
    path: ["name"],
    value: "NAME",
    about: "The name of this peer. Default: its entry in peers, or its host",
  },
  {
    name: "size",
    path: ["size"],
    value: "NUMBER",
    about: "The number of peers, if a name in peers has several addresses",
  },
  {
    name: "aliases",
    path: ["aliases"],
    value: "HOST,...",
    form: "list",
    about: "Further names in the certificate that a peer makes from the secret, such as that of a load balancer",
  },
  { name: "cluster", path: ["cluster"], value: "UUID", about: "The name of the cluster" },
  { name: "node", path: ["node"], value: "NUMBER", about: "The number of this node" },
  { name: "joining", path: ["joining"], value: "true", about: "Whether the node joins a running cluster" },
  {
    name: "nodes",
    path: ["nodes"],
    value: "NODE=HOST:PORT,...",
    form: "map",
    about: "The nodes that the cluster began with",
  },
  {
    name: "joined",
    path: ["joined"],
    value: "NODE=HOST:PORT,...",
    form: "map",
    about: "Nodes that joined later, needed when none of the first nodes is left",
  },
  {
    name: "listen",
    path: ["listen"],
    value: "HOST:PORT",
    about: "The address at which the node listens. Default: [::]:4400",
  },
  { name: "advertise", path: ["advertise"], value: "HOST:PORT", about: "The address at which others reach the node" },
  {
    name: "observe",
    path: ["observe"],
    value: "HOST:PORT",
    about: "The address at which the node serves its health and metrics over HTTP",
  },
  {
    name: "etcd",
    path: ["etcd"],
    value: "HOST:PORT",
    about: "Also serve clients of etcd. Default address: 127.0.0.1:2379",
  },
  {
    name: "etcd-tls",
    path: ["etcdTls"],
    value: "plain",
    about: "Use no TLS for clients of etcd. Default: as for other clients",
  },
  {
    name: "etcd-certificate",
    path: ["etcdTls", "certificate"],
    value: "FILE",
    about: "The certificate for clients of etcd. Default: the node's own",
  },
  {
    name: "etcd-key",
    path: ["etcdTls", "key"],
    value: "FILE",
    about: "The key of the certificate for clients of etcd",
  },
  {
    name: "etcd-authority",
    path: ["etcdTls", "authority"],
    protects: "clients of etcd would need no certificate",
    value: "FILE",
    about: "The authority of the certificates of etcd clients. Without it, these clients need no certificate",
  },
  {
    name: "etcd-crl",
    path: ["etcdTls", "crl"],
    protects: "revoked certificates would be accepted",
    value: "FILE",
    about: "That authority's list of revoked certificates, in PEM or DER",
  },
  {
    name: "etcd-history-seconds",
    path: ["etcdHistorySeconds"],
    value: "NUMBER",
    about: "How long the store keeps its history for clients of etcd. Default: no limit",
  },
  {
    name: "etcd-history-bytes",
    path: ["etcdHistoryBytes"],
    value: "NUMBER",
    about: "The largest size of that history. Default: a quarter of the quota",
  },
  { name: "data", path: ["data"], value: "FOLDER", about: "The data folder of the node" },
  { name: "protocol", path: ["protocol"], value: "NAME", about: "The protocol. Default: multi" },
  { name: "quorums", path: ["quorums"], value: "NAME=SIZE,...", form: "map", about: "Sizes of the quorums" },
  { name: "reads", path: ["reads"], value: "WORD", about: "How leaders answer reads: confirmed or leased" },
  {
    name: "election-timeout-ms",
    path: ["electionTimeoutMs"],
    value: "NUMBER",
    about: "Replace a leader that is silent for this many milliseconds. Default: 200",
  },
  {
    name: "machines",
    path: ["machines"],
    value: "FILE,...",
    form: "list",
    about: "Modules that export machines from defineMachine, which run beside the store",
  },
  {
    name: "call-limit-ms",
    path: ["callLimitMs"],
    value: "NUMBER",
    about: "Abort a command or query of a machine after this many milliseconds. Default: 10000",
  },
  {
    name: "machine-module",
    path: ["machine", "module"],
    value: "FILE",
    about: "The module with a state machine that runs in place of the store",
  },
  {
    name: "machine-factory",
    path: ["machine", "factory"],
    value: "NAME",
    about: "The exported function of the module that creates the state machine",
  },
  {
    name: "snapshot-bytes",
    path: ["snapshotBytes"],
    value: "NUMBER",
    about: "Take a snapshot after this many bytes of applied commands",
  },
  {
    name: "quota-bytes",
    path: ["quotaBytes"],
    value: "NUMBER",
    about: "Limit for the size of the store and machines in bytes",
  },
  {
    name: "row-limit-bytes",
    path: ["rowLimitBytes"],
    value: "NUMBER",
    about: "Limit for the size of all tables, jobs and runs in bytes",
  },
  { name: "segment-bytes", path: ["segmentBytes"], value: "NUMBER", about: "Size of a log file in bytes" },
  {
    name: "backup",
    path: ["backup", "target"],
    protects: "there would be no backup",
    value: "TARGET",
    about: "The folder or s3://BUCKET/PREFIX of the continuous backup",
  },
  { name: "backup-endpoint", path: ["backup", "endpoint"], value: "URL", about: "The S3 server of the backup" },
  {
    name: "backup-region",
    path: ["backup", "region"],
    value: "NAME",
    about: "The region of the bucket. Default: us-east-1",
  },
  {
    name: "backup-key-file",
    path: ["backup", "keyFile"],
    protects: "the backup would not be encrypted",
    value: "FILE",
    about: "The file with the secret that encrypts the backup",
  },
  {
    name: "backup-keep-hours",
    path: ["backup", "keepHours"],
    value: "NUMBER",
    about: "How far back a restore can go. Default: 168",
  },
  {
    name: "backup-snapshot-hours",
    path: ["backup", "snapshotHours"],
    value: "NUMBER",
    about: "The longest time between two snapshots in the backup. Default: 6",
  },
  {
    name: "backup-buffer-bytes",
    path: ["backup", "bufferBytes"],
    value: "NUMBER",
    about: "Memory for the log that is not in the backup yet. Default: 64 MiB",
  },
  ...network,
] as const satisfies readonly Variable[];
export type NodeFlag = (typeof nodeVariables)[number]["name"];

/** The variables of a client. */
export const clientVariables = [
  {
    name: "endpoints",
    path: ["endpoints"],
    value: "HOST:PORT,...",
    form: "list",
    about: "Some nodes of the cluster; one that can be reached is enough",
  },
  { name: "token", path: ["token"], value: "SECRET", about: "A secret that the client uses instead of a certificate" },
  ...network,
] as const satisfies readonly Variable[];
export type ClientFlag = (typeof clientVariables)[number]["name"];
