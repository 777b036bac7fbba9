import { showPlace } from "@synod/transports/internal/network";
import type { NodeConfig } from "../config/node-config.ts";

/**
 * The URL at which other machines reach this node's server for clients of etcd. The server listens on one address, or
 * on all addresses of the machine.
 */
export function etcdUrlOf({ etcd, etcdTls, tls, advertise }: NodeConfig): string | undefined {
  if (etcd === undefined) return undefined;
  const host = /^(::|0\.0\.0\.0)$/.test(etcd.host) ? advertise.host : etcd.host;
  return `${(etcdTls ?? tls) === "plain" ? "http" : "https"}://${showPlace({ host, port: etcd.port })}`;
}
