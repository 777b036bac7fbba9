/** Turns the settings of etcd into those of a peer and of its server for clients. */
import { requestBytesLimit } from "@synod/etcd/internal";
import { checkCertificateFiles, keysOf } from "@synod/node/internal";
import type { LogFormat, PeerConfig, EtcdAddress, EtcdSettings, PeerOptions } from "@synod/node/internal";
import { electionTimeouts, maxAcceptors } from "@synod/protocol/internal";
import { isThere } from "@synod/storage/internal";
import { maxQuotaBytes, minQuotaBytes } from "@synod/store/internal";
import { showPlace, type Place } from "@synod/transports/internal/network";
import { join, resolve } from "node:path";
import { DEFAULT_CIPHERS } from "node:tls";
import { ignored, refusals, type Circumstances, type SupportedFlag } from "./flags.ts";
import type { Given } from "./given.ts";
import {
  anyText,
  cipherSuites,
  duration,
  hoursOrDuration,
  namedUrls,
  oneOf,
  urls,
  wholeNumber,
  yesOrNo,
} from "./values.ts";
import type { Form, Url } from "./values.ts";

export interface MemberConfig {
  readonly peer: PeerConfig;
  readonly options: Pick<PeerOptions, "mayFound" | "announced">;
  readonly etcd: EtcdSettings;
  /** The addresses for other members, except the first, at which the peer itself listens. */
  readonly furtherListen: readonly Place[];
  readonly format: LogFormat;
  readonly forcesNewCluster: boolean;
}

type Urls = readonly [Url, ...Url[]];

/** The longest time for which the store can be told to keep its history: 68 years. */
const foreverSeconds = 2 ** 31 - 1;
const noHttps = "has no https, so it has no TLS";

/** Reads the values, and adds to their notices and faults. */
class Reader {
  readonly #given: Given;

  constructor(given: Given) {
    this.#given = given;
  }

  /** Undefined if the value is missing, empty or invalid. */
  get<Value>(flag: SupportedFlag, { expected, read }: Form<Value>): Value | undefined {
    const text = this.#given.values.get(flag)?.text ?? "";
    const value = text === "" ? undefined : read(text);
    if (text !== "" && value === undefined) this.fault(flag, `expected ${expected}; got ${text}`);
    return value;
  }

  file(flag: SupportedFlag): string | undefined {
    const path = this.get(flag, anyText);
    return path && resolve(path);
  }

  /** A number that Synod supports only within bounds. 0 stands for the default. */
  bounded(flag: SupportedFlag, form: Form<number>, min: number, max: number): number | undefined {
    const wanted = this.get(flag, form) || undefined;
    // A negative quota is none.
    const value = wanted && (wanted < 0 ? max : Math.min(max, Math.max(min, wanted)));
    if (value !== wanted)
      this.#given.notices.push(`${this.#where(flag)}: Synod supports ${min} to ${max}, and uses ${value}`);
    return value;
  }

  /** Earlier releases start with any value of this flag, so an invalid one is no fault. */
  electionTimeout(): number | undefined {
    const flag = "election-timeout";
    const form = wholeNumber(0);
    const text = this.#given.values.get(flag)?.text ?? "";
    if (text === "" || form.read(text) !== undefined)
      return this.bounded(flag, form, electionTimeouts.minMs, electionTimeouts.maxMs);
    this.#given.notices.push(`${this.#where(flag)}: expected milliseconds, got ${text}; Synod uses its default`);
    return undefined;
  }

  /** Whether a flag has a value, other than "false". */
  isGiven(flag: SupportedFlag): boolean {
    const text = this.get(flag, anyText);
    return text !== undefined && yesOrNo.read(text) !== false;
  }

  /** For flags that have no effect in etcd either, because of another flag. */
  ignore(flags: readonly SupportedFlag[], other: SupportedFlag, why: string): void {
    const unused = flags.filter((flag) => this.isGiven(flag)).map((flag) => this.#where(flag));
    if (unused.length > 0)
      this.#given.notices.push(`${this.#where(other)} ${why}, and these are ignored: ${unused.join(", ")}`);
  }

  fault(flag: SupportedFlag, message: string): void {
    const fault = `${this.#where(flag)}: ${message}`;
    if (!this.#given.faults.includes(fault)) this.#given.faults.push(fault);
  }

  #where(flag: SupportedFlag): string {
    return this.#given.values.get(flag)?.where ?? `--${flag}`;
  }
}

/** The result may be used only if `given` has no faults afterwards. */
export function memberConfigOf(given: Given): MemberConfig {
  const read = new Reader(given);
  const name = read.get("name", anyText) ?? "default";
  const data = read.file("data-dir") ?? resolve(`${name}.etcd`);
  // A variable that is not set must not move the data into a container's own file system.
  if (given.values.get("data-dir")?.text === "") read.fault("data-dir", `it is empty; name a folder, such as ${data}`);
  const listen = read.get("listen-peer-urls", urls) ?? localUrls(2380);
  const advertise = read.get("initial-advertise-peer-urls", urls) ?? defaultPeerUrls(read, listen);
  const listed = listedIn(read, name, advertise, isThere(join(data, "peer.json")));
  const others = [...listed].flatMap(([each, [url]]) => (each === name || url === undefined ? [] : [url]));
  const peers = [advertise[0], ...others].map(({ host, port }) => ({ host, port }));
  const { seconds, keptRevisions } = historyOf(read);
  const addresses = addressesOf(read);
  const clientUrls = clientUrlsOf(read, advertise[0]);
  const mayFound = read.get("initial-cluster-state", oneOf("new", "existing")) !== "existing";
  const hasClientTls = addresses.some(({ isPlain }) => !isPlain);
  judgeUnsupported(given, {
    hasClientTls,
    hasPlainClients: addresses.some(({ isPlain, hasOnlyPages }) => isPlain && !hasOnlyPages),
    hasPeerTls: [...listen, ...advertise].some(({ isPlain }) => !isPlain),
    isGiven: (flag) => read.isGiven(flag),
  });
  return {
    peer: {
      ...{ name, data, peers, size: peers.length, protocol: "multi", clients: { tokens: [] } },
      listen: placeOf(listen[0]),
      advertise: peers[0],
      // The port after the peer's is often the one for etcd's metrics.
      observe: { host: "127.0.0.1", port: 0 },
      tls: peerTlsOf(read, [...listen, ...advertise]),
      etcd: { host: addresses[0].host, port: addresses[0].port },
      etcdTls: hasClientTls ? clientTlsOf(read) : plainClients(read),
      etcdHistorySeconds: seconds,
      electionTimeoutMs: read.electionTimeout(),
      quotaBytes: read.bounded("quota-backend-bytes", wholeNumber(-Infinity), minQuotaBytes, maxQuotaBytes),
    },
    options: {
      mayFound,
      announced: {
        listed: new Map(Array.from(listed, ([each, own]) => [each, textsOf(own)])),
        peerUrls: textsOf(advertise),
        clientUrls,
        // As in etcd, a member that joins may have any token.
        clusterToken: mayFound ? read.get("initial-cluster-token", anyText) : undefined,
      },
    },
    etcd: {
      addresses,
      keptRevisions,
      tls: hasClientTls ? tlsRulesOf(read) : {},
      certificatesNameUsers: hasClientTls && read.get("client-cert-auth", yesOrNo) === true,
      maxRequestBytes: read.bounded("max-request-bytes", wholeNumber(0), 1, requestBytesLimit),
      maxOperations: read.bounded("max-txn-ops", wholeNumber(0), 1, 4096),
      progressMs: read.bounded("watch-progress-notify-interval", duration, 100, 2 ** 31 - 1),
      maxLearners: read.get("max-learners", wholeNumber(0)),
    },
    forcesNewCluster: read.get("force-new-cluster", yesOrNo) === true,
    furtherListen: listen.slice(1).map(placeOf),
    format: read.get("log-format", oneOf("json", "console")) === "json" ? "json" : "text",
  };
}

function judgeUnsupported({ values, notices, faults }: Given, member: Circumstances): void {
  for (const [flag, { text, where }] of values) {
    const refusal = refusals.find(({ flags }) => flags.includes(flag));
    const isIdle = text === "" || refusal?.hasEffect?.(member) === false || refusal?.isHarmless?.(text) === true;
    if (refusal !== undefined && !isIdle) faults.push(`${where}: ${refusal.why}`);
    else if (refusal !== undefined || ignored.includes(flag))
      notices.push(`${where} has no meaning in Synod, and is ignored`);
  }
}

function localUrls(port: number, isPlain = true): Urls {
  return [{ host: "localhost", port, text: `${isPlain ? "http" : "https"}://localhost:${port}`, isPlain }];
}

/** A member must reach itself. So one that lists no others and listens elsewhere cannot use etcd's default. */
function defaultPeerUrls(read: Reader, all: Urls): Urls {
  const local = all.find((url) => ["::", "127.0.0.1"].includes(placeOf(url).host));
  const { port, isPlain } = local ?? all[0];
  if (port === 0) read.fault("listen-peer-urls", "expected a port other than 0, because a member must reach itself");
  if (read.get("initial-cluster", anyText) !== undefined) return localUrls(2380);
  return local === undefined ? [all[0]] : localUrls(port, isPlain);
}

/** Clients such as Patroni call the URLs of the member list, so these must lead to the member. */
function clientUrlsOf(read: Reader, peerUrl: Url): readonly string[] {
  const advertised = read.get("advertise-client-urls", urls);
  if (advertised !== undefined) return textsOf(advertised);
  return (read.get("listen-client-urls", urls) ?? localUrls(2379)).map((url) => {
    const host = placeOf(url).host === "::" ? peerUrl.host : url.host;
    return `${url.isPlain ? "http" : "https"}://${showPlace({ host, port: url.port })}`;
  });
}

function textsOf(all: readonly Url[]): readonly string[] {
  return all.map(({ text }) => text);
}

/** The address at which to listen. As in Go, 0.0.0.0 includes IPv6. */
function placeOf({ host, port }: Url): Place {
  return { host: host === "localhost" ? "127.0.0.1" : host === "0.0.0.0" ? "::" : host, port };
}

/** As in etcd, the list need not fit the member any more once that has data. */
function listedIn(read: Reader, name: string, own: Urls, hasData: boolean): ReadonlyMap<string, readonly Url[]> {
  const entries = read.get("initial-cluster", namedUrls) ?? own.map((url) => ({ name, url }));
  const listed = new Map<string, readonly Url[]>();
  for (const entry of entries) {
    // `etcdctl member add` prints no name for a member that has not started yet.
    const key = entry.name || entry.url.text;
    listed.set(key, [...(listed.get(key) ?? []), entry.url]);
  }
  const shown = entries.map(({ url }) => showPlace(url));
  const twice = shown.find((each, index) => shown.indexOf(each) !== index);
  if (twice !== undefined) read.fault("initial-cluster", `${twice} is listed twice`);
  if (listed.size > maxAcceptors) read.fault("initial-cluster", `expected at most ${maxAcceptors} members`);
  const isListed = listed.get(name)?.some((url) => showPlace(url) === showPlace(own[0])) === true;
  if (!hasData && !isListed)
    read.fault("initial-cluster", `expected ${name}=${own[0].text}, as in --name and --initial-advertise-peer-urls`);
  // A member that has moved is the first of a recovered cluster under its present address.
  return isListed ? listed : listed.set(name, own);
}

function addressesOf(read: Reader): EtcdSettings["addresses"] {
  const addressOf = (flag: SupportedFlag, url: Url): EtcdAddress => ({
    ...placeOf(url),
    flag: `--${flag}`,
    isPlain: url.isPlain,
    hasOnlyPages: flag === "listen-metrics-urls",
    hasGateway: read.get("enable-grpc-gateway", yesOrNo),
  });
  const [first, ...others] = read.get("listen-client-urls", urls) ?? localUrls(2379);
  return [
    addressOf("listen-client-urls", first),
    ...others.map((url) => addressOf("listen-client-urls", url)),
    ...(["listen-client-http-urls", "listen-metrics-urls"] as const).flatMap(
      (flag) => read.get(flag, urls)?.map((url) => addressOf(flag, url)) ?? [],
    ),
  ];
}

/** Without automatic compaction, the history ends only when it reaches its size. */
function historyOf(read: Reader): { readonly seconds: number; readonly keptRevisions?: number | undefined } {
  if (read.get("auto-compaction-mode", oneOf("periodic", "revision")) === "revision")
    return {
      seconds: foreverSeconds,
      keptRevisions: read.get("auto-compaction-retention", wholeNumber(0)) || undefined,
    };
  const keptMs = read.get("auto-compaction-retention", hoursOrDuration) || Infinity;
  return { seconds: Math.min(foreverSeconds, Math.ceil(keptMs / 1000)) };
}

function peerTlsOf(read: Reader, all: readonly Url[]): PeerConfig["tls"] {
  const flags = { certificate: "peer-cert-file", key: "peer-key-file", authority: "peer-trusted-ca-file" } as const;
  if (all.every(({ isPlain }) => isPlain)) {
    read.ignore([...Object.values(flags), "peer-client-cert-auth", "peer-crl-file"], "listen-peer-urls", noHttps);
    return "plain";
  }
  if (all.some(({ isPlain }) => isPlain))
    read.fault("listen-peer-urls", "expected https in all peer URLs or in none, also in --initial-advertise-peer-urls");
  const [certificate = "", key = "", authority = ""] = Object.values(flags).map((flag) => {
    const path = read.file(flag);
    if (path === undefined) read.fault(flag, "missing; with https, members always check each other's certificates");
    return path;
  });
  const crl = read.file("peer-crl-file");
  const files = { certificate, key, authority, ...(crl !== undefined && { crl }) };
  if (certificate && key && authority)
    for (const [file, message] of checkCertificateFiles(files).faults)
      read.fault(file === "crl" ? "peer-crl-file" : flags[file], message);
  return files;
}

function plainClients(read: Reader): "plain" {
  const files = ["cert-file", "key-file", "trusted-ca-file", "client-crl-file"] as const;
  const rules = ["client-cert-auth", "cipher-suites", "tls-min-version", "tls-max-version"] as const;
  read.ignore([...files, ...rules], "listen-client-urls", noHttps);
  return "plain";
}

/** As in etcd, a trusted authority makes certificates of clients necessary, even without `client-cert-auth`. */
function clientTlsOf(read: Reader): PeerConfig["etcdTls"] {
  const certificate = read.file("cert-file");
  const key = read.file("key-file");
  const authority = read.file("trusted-ca-file");
  if (authority === undefined && read.get("client-cert-auth", yesOrNo) === true)
    read.fault(
      "trusted-ca-file",
      "missing; --client-cert-auth needs the authority that signed the clients' certificates",
    );
  if (certificate === undefined || key === undefined)
    return void read.fault("cert-file", "an address with https needs --cert-file and --key-file");
  try {
    keysOf({ certificate, key, authority });
  } catch (failure) {
    read.fault("cert-file", String(failure));
  }
  const crl = read.file("client-crl-file");
  if (authority === undefined)
    read.ignore(["client-crl-file"], "trusted-ca-file", "is missing, so clients show no certificates");
  if (authority === undefined || crl === undefined) return { certificate, key, authority };
  for (const [, message] of checkCertificateFiles({ crl }).faults) read.fault("client-crl-file", message);
  return { certificate, key, authority, crl };
}

/** These concern clients. Members always use TLS 1.3 among themselves. */
function tlsRulesOf(read: Reader): NonNullable<EtcdSettings["tls"]> {
  const versions = { "TLS1.2": "TLSv1.2", "TLS1.3": "TLSv1.3" } as const;
  const version = oneOf("TLS1.2", "TLS1.3");
  const min = read.get("tls-min-version", version) ?? "TLS1.2";
  const max = read.get("tls-max-version", version) ?? "TLS1.3";
  if (min > max) read.fault("tls-min-version", `expected at most ${max}, as in --tls-max-version`);
  // As in etcd, the default has no key exchange by RSA, which lacks forward secrecy.
  const ciphers = read.get("cipher-suites", cipherSuites)?.join(":") ?? `${DEFAULT_CIPHERS}:!kRSA`;
  return { minVersion: versions[min], maxVersion: versions[max], ciphers };
}
