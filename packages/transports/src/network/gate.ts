/** How the user of a network decides which connections it admits. */
import type { X509Certificate } from "node:crypto";
import type { CertificateFault } from "./failures.ts";
import { Refused, type Hello, type Welcome } from "./hello.ts";

/** The other end of a connection, as the network sees it. */
export interface Peer {
  /** The certificate, if the authority signed it; undefined when there was none, or the network does not use TLS. */
  readonly certificate: X509Certificate | undefined;
  /** Describes a certificate that was not accepted, and why, for example "a certificate that has expired". */
  readonly unbelieved?: string | undefined;
  readonly certificateFault?: CertificateFault | undefined;
  /** The address from which it connected. */
  readonly address: string;
  /** Whether it is another thread of this process, which needs no certificate. */
  readonly isLocal?: boolean;
}

/** Decides which connections are admitted, and what is sent to the other end. */
export interface Gate {
  /** How this end introduces itself when it calls the address `dialled`, which is `HOST:PORT`. */
  introduce(dialled?: string): Hello["about"];
  /**
   * Decides whether to admit a caller. The result is sent as the answer.
   *
   * @param present the connected instance with the same endpoint, if there is one; it is disconnected when the caller
   *   is admitted
   * @throws Refused, whose message is sent to the caller
   */
  admit(hello: Hello, peer: Peer, present: string | undefined): Admission;
  /** Checks the end that this one has called. @throws Refused when it is not the expected one */
  recognise(welcome: Welcome, peer: Peer): void;
}

export interface Admission {
  readonly about: Welcome["about"];
  /** Limits for this connection, if they are stricter than the general ones. */
  readonly frameBytes?: number;
  readonly pathBytes?: number;
}

/** A gate that fails on a greeting refuses it, because the other end must not be able to end this process. @throws Refused */
export function askGate<Answer>(ask: () => Answer): Answer {
  try {
    return ask();
  } catch (cause) {
    throw cause instanceof Refused ? cause : new Refused(`the greeting caused an error: ${String(cause)}`, { cause });
  }
}
