/**
 * The greeting of a connection, before any frame. The caller says who it is and which versions it speaks; the called
 * end answers with the version to use, or with the reason for a refusal. Both are JSON after their length, so that a
 * person can read them, and later versions can add fields.
 */
import { certificateFaultOf, type CertificateFault } from "./failures.ts";
import type { Endpoint } from "../transport.ts";

/** The versions of the wire that this release speaks. */
export const wireVersions = { oldest: 1, newest: 1 } as const;

/** The greeting of the caller. Unknown fields are ignored. */
export interface Hello {
  readonly synod: { readonly oldest: number; readonly newest: number };
  readonly endpoint: Endpoint;
  /**
   * Identifies one run of the endpoint's process. It distinguishes two processes that claim the same endpoint from one
   * that dials again.
   */
  readonly instance: string;
  /** Information that only the gates of both ends read. */
  readonly about: Readonly<Record<string, unknown>>;
}

/** The answer to a greeting. */
export interface Welcome {
  /** The version of the wire format for this connection. */
  readonly synod: number;
  readonly endpoint: Endpoint;
  readonly about: Readonly<Record<string, unknown>>;
}

export interface Refusal {
  readonly refused: string;
  /** Another process uses this endpoint. The caller may choose another one and try again. */
  readonly taken?: true;
  /** The expected node is not at this address: see `RefusalReason`. */
  readonly elsewhere?: true;
  readonly certificateFault?: CertificateFault | undefined;
}

/**
 * The reason for a refusal, for statistics: too many connections; an unsupported version of the wire format; an invalid
 * greeting; an unknown or forbidden identity; another cluster, protocol, state machine or disk than expected; or a node
 * that is no longer at this address.
 */
export type RefusalReason = "busy" | "version" | "malformed" | "identity" | "mismatch" | "elsewhere";

export interface RefusedOptions extends ErrorOptions {
  /** "mismatch" by default. */
  readonly reason?: RefusalReason;
  readonly certificateFault?: CertificateFault | undefined;
}

/** One end refuses the connection. The message is sent to the other end. */
export class Refused extends Error {
  override readonly name: string = "Refused";
  readonly reason: RefusalReason;
  readonly certificateFault: CertificateFault | undefined;

  constructor(message: string, { reason = "mismatch", certificateFault, ...options }: RefusedOptions = {}) {
    super(message, options);
    this.reason = reason;
    this.certificateFault = certificateFault;
  }
}

/** Another process uses this endpoint. The caller may choose another one and try again. */
export class EndpointTaken extends Refused {
  override readonly name = "EndpointTaken";
}

/** The longest greeting. */
export const helloBytes = 64 * 1024;

/** The newest version that both ends support. @throws Refused when there is none */
export function settleVersion({ oldest, newest }: Hello["synod"]): number {
  const version = Math.min(newest, wireVersions.newest);
  if (version >= oldest && version >= wireVersions.oldest) return version;
  const here = `versions ${wireVersions.oldest} to ${wireVersions.newest} of the wire format`;
  throw new Refused(`this end supports ${here}, the other end ${oldest} to ${newest}: upgrade the older of the two`, {
    reason: "version",
  });
}

export function encodeHello(said: Hello | Welcome | Refusal): Uint8Array {
  return Buffer.from(JSON.stringify(said));
}

/** @throws Refused */
export function readHello(bytes: Uint8Array): Hello {
  const { synod, endpoint, instance, about } = readObject(bytes);
  if (!isObject(synod) || !isCount(synod["oldest"]) || !isCount(synod["newest"])) {
    throw new Refused("expected the versions of the wire format in `synod`", { reason: "malformed" });
  }
  if (!isCount(endpoint) || typeof instance !== "string" || !isObject(about)) {
    throw new Refused("expected the fields endpoint, instance and about", { reason: "malformed" });
  }
  return { synod: { oldest: synod["oldest"], newest: synod["newest"] }, endpoint, instance, about };
}

/** The refusal as it is sent to the other end. */
export function refusalOf(why: Refused): Refusal {
  return {
    refused: why.message,
    certificateFault: why.certificateFault,
    ...(why instanceof EndpointTaken && { taken: true }),
    ...(why.reason === "elsewhere" && { elsewhere: true }),
  };
}

/** @throws Refused also when the other end refused */
export function readWelcome(bytes: Uint8Array): Welcome {
  const { refused, taken, elsewhere, certificateFault, synod, endpoint, about } = readObject(bytes);
  if (typeof refused === "string" && taken === true) throw new EndpointTaken(printable(refused));
  if (typeof refused === "string") {
    const reason = elsewhere === true ? "elsewhere" : "mismatch";
    throw new Refused(printable(refused), { reason, certificateFault: certificateFaultOf({ certificateFault }) });
  }
  if (!isCount(synod) || !isCount(endpoint) || !isObject(about)) {
    throw new Refused("the other end is not a Synod node", { reason: "malformed" });
  }
  if (synod < wireVersions.oldest || synod > wireVersions.newest) {
    throw new Refused(`the other end chose version ${synod} of the wire format, which this end did not offer`, {
      reason: "version",
    });
  }
  return { synod, endpoint, about };
}

/**
 * A name from the other end, for use in a message. Anything other than text is not converted, because an object from
 * outside may have an invalid `toString`.
 */
export function nameSaid(said: unknown): string {
  if (said === undefined) return "none";
  return typeof said === "string" ? printable(said) : "a value that is not text";
}

/** Makes text from outside safe for a message: replaces control characters, and shortens it. */
export function printable(text: string): string {
  return text.replaceAll(/\p{C}/gu, "\u{fffd}").slice(0, 1000);
}

type Fields = Readonly<Record<string, unknown>>;

function readObject(bytes: Uint8Array): Fields {
  let said: unknown;
  try {
    said = JSON.parse(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString("utf8"));
  } catch (cause) {
    throw new Refused("the other end does not speak Synod's protocol", { cause, reason: "malformed" });
  }
  if (!isObject(said)) throw new Refused("the other end does not speak Synod's protocol", { reason: "malformed" });
  return said;
}

function isObject(value: unknown): value is Fields {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

function isCount(value: unknown): value is number {
  return typeof value === "number" && Number.isSafeInteger(value) && value >= 0;
}
