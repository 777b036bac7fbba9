/**
 * Opens and accepts sockets, with or without TLS. The rest of the network handles both in the same way, except for the
 * other end's certificate.
 */
import { once } from "node:events";
import { createServer, type Server, type Socket } from "node:net";
import {
  connect as connectTls,
  createSecureContext,
  createServer as createTlsServer,
  TLSSocket,
  type SecureContext,
  type SecureContextOptions,
  type Server as TlsServer,
} from "node:tls";
import { keepChain, oneFullHandshake } from "./chain.ts";
import { revocationListsIn, type RevocationLists } from "./crl.ts";
import { describeCertificate, explainCalling, explainLeft } from "./failures.ts";
import { connectToHost } from "./first-socket.ts";
import { trustAnchorsOf } from "./trust-anchors.ts";
import type { AnySocket } from "./port-socket.ts";

/** A key, its certificate, and the certificate of the authority that signed all others, in PEM. */
export interface TlsKeys {
  readonly authority: string;
  readonly certificate?: string | undefined;
  readonly key?: string | undefined;
  /** Lists of revoked certificates, in PEM or already parsed. */
  readonly crl?: string | RevocationLists | undefined;
  /** Keys that change, for example with their files, call back with the new ones. The result ends that. */
  watch?(renewed: (keys: TlsKeys) => void): () => void;
}

export interface Place {
  readonly host: string;
  readonly port: number;
}

/** `host:port`, with brackets around an IPv6 address. */
export function showPlace({ host, port }: Place): string {
  return host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
}

/** Undefined for text that is not `HOST:PORT`. Does not throw, because the text may come from outside. */
export function readPlace(text: unknown): Place | undefined {
  if (typeof text !== "string") return undefined;
  const [, bracketed, plain, port] = /^(?:\[([^[\]]+)\]|([^:[\]\s]+)):(\d{1,5})$/.exec(text.trim()) ?? [];
  const host = bracketed ?? plain;
  return host === undefined || Number(port) > 65_535 ? undefined : { host, port: Number(port) };
}

/** @throws RangeError */
export function parsePlace(text: string): Place {
  const place = readPlace(text);
  if (place === undefined) throw new RangeError(`"${text}": expected HOST:PORT`);
  return place;
}

/**
 * The options for a server of Node. "::" includes IPv4 and is Node's default; on systems without IPv6, Node then uses
 * 0.0.0.0. Without `exclusive`, the primary of `node:cluster` would own the port, and free it too late for the next listener.
 */
export function listeningOptions({ host, port }: Place): {
  readonly host?: string;
  readonly port: number;
  readonly exclusive: true;
} {
  return host === "::" ? { port, exclusive: true } : { host, port, exclusive: true };
}

/** The context for connections with TLS. @throws Error for invalid keys or lists */
export function secureContextOf(tls: TlsKeys): SecureContext {
  if (tls.crl !== undefined) revocationListsIn(tls.crl);
  return createSecureContext(contextOptionsOf(tls));
}

export function contextOptionsOf({ authority, certificate: cert, key }: TlsKeys): SecureContextOptions {
  const own = cert === undefined || key === undefined ? {} : { cert, key };
  // The process may have a lower default for the highest version.
  return { ca: trustAnchorsOf(authority), ...own, ...oneFullHandshake, minVersion: "TLSv1.3", maxVersion: "TLSv1.3" };
}

/**
 * Resolves once the socket can be written to. Rejects when no server answers, or with the reason of the signal.
 *
 * @param secureContext undefined for a network in plain text
 */
export async function dialSocket(
  { host, port }: Place,
  secureContext: SecureContext | undefined,
  signal: AbortSignal,
): Promise<Socket> {
  const socket = await connectToHost(host, port, signal);
  if (secureContext === undefined) return socket;
  const secured = connectTls({
    socket,
    secureContext,
    // The identity within the cluster counts, not the host name, which may change.
    checkServerIdentity: () => undefined,
    // NODE_TLS_REJECT_UNAUTHORIZED changes the default, and the greeting may contain a token.
    rejectUnauthorized: true,
  });
  try {
    await once(secured, "secureConnect", { signal });
    return secured;
  } catch (failure) {
    secured.on("error", () => undefined).destroy();
    signal.throwIfAborted();
    throw failure;
  }
}

/** The functions that a listener calls; `caller` is the address of the caller. */
export interface Callers {
  /** The socket is ready. The other end may lack a certificate of the authority. */
  arrived(socket: Socket, caller: string): void;
  /** The connection failed before it was ready. */
  failed(caller: string, failure: Error): void;
}

export function newListener(tls: TlsKeys | undefined, handshakeMs: number, callers: Callers): Server | TlsServer {
  if (tls === undefined) return createServer({ noDelay: true }, (socket) => callers.arrived(socket, callerOf(socket)));
  /**
   * The addresses of callers whose connection is not ready, because the address of a closed socket is no longer
   * available.
   */
  const coming = new Set<string>();
  const server = createTlsServer(
    {
      ...contextOptionsOf(tls),
      requestCert: true,
      // A client may have a token instead of a certificate, so it is judged after its greeting.
      rejectUnauthorized: false,
      handshakeTimeout: handshakeMs,
      noDelay: true,
    },
    (socket) => {
      const caller = callerOf(socket);
      coming.delete(caller);
      callers.arrived(socket, caller);
    },
  );
  const fail = (caller: string, failure: Error): void => {
    if (coming.delete(caller)) callers.failed(caller, failure);
  };
  server.on("connection", (socket: Socket) => {
    const caller = callerOf(socket);
    coming.add(caller);
    socket.once("close", () => fail(caller, explainLeft(socket.bytesRead > 0)));
  });
  server.on("keylog", (_, socket) => keepChain(socket));
  server.on("tlsClientError", (failure: Error, socket: Socket) => {
    fail(callerOf(socket), explainCalling(failure));
    socket.destroy();
  });
  return server;
}

/** The address of the other end. An IPv4 address is written as such, even if the socket uses IPv6. */
export function callerOf({ remoteAddress, remotePort = 0 }: Socket): string {
  if (remoteAddress === undefined) return "somebody";
  return showPlace({ host: remoteAddress.replace(/^::ffff:(?=[\d.]+$)/, ""), port: remotePort });
}

/** Describes a certificate of the other end that was not accepted; undefined when there was none. */
export function unbelievedOf(socket: AnySocket): ReturnType<typeof describeCertificate> | undefined {
  if (!(socket instanceof TLSSocket) || socket.authorized) return undefined;
  const isShown = socket.getPeerCertificate()?.raw !== undefined;
  return isShown ? describeCertificate(String(socket.authorizationError)) : undefined;
}
