/**
 * Explains why a connection failed, and what to check. The messages of Node and OpenSSL assume that the reader knows
 * their internals.
 */

type Words = Readonly<Record<string, string>>;

/** Errors of connections that this end opened. */
const dialled: Words = {
  EAI_AGAIN: "the DNS gives no answer for its name (EAI_AGAIN)",
  ECONNREFUSED: "nothing listens there (ECONNREFUSED): is it started?",
  ECONNRESET: "it closed the connection (ECONNRESET)",
  ENOTFOUND: "there is no host with this name (ENOTFOUND)",
  ERR_SSL_WRONG_VERSION_NUMBER: "it does not speak TLS: is this the port of observe, or a node with tls: plain?",
};

/** Errors of connections that the other end opened. */
const calling: Words = {
  ERR_SSL_WRONG_VERSION_NUMBER: "it does not speak TLS, which this node requires",
  ERR_SSL_HTTP_REQUEST: "it speaks HTTP: health and metrics are at the port of observe",
};

/** Reasons why a certificate was not accepted. */
const certificates: Words = {
  CERT_HAS_EXPIRED: "a certificate that has expired (CERT_HAS_EXPIRED): renew it",
  CERT_NOT_YET_VALID: "a certificate that is not valid yet (CERT_NOT_YET_VALID): do the clocks agree?",
};

/** Why one end does not accept a certificate. "invalid" stands for expired, revoked and so on. */
export type CertificateFault = "otherAuthority" | "invalid";

/** Undefined unless a connection has failed because of the certificate of either end. Also looks at the causes of the error. */
export function certificateFaultOf(failure: unknown): CertificateFault | undefined {
  const { certificateFault: fault, cause } = Object(failure);
  if (fault === "otherAuthority" || fault === "invalid") return fault;
  return cause === undefined ? undefined : certificateFaultOf(cause);
}

/** @param code Node's code for the problem */
export function describeCertificate(code: string): { readonly shown: string; readonly fault: CertificateFault } {
  const known = certificates[code];
  if (known !== undefined) return { shown: known, fault: "invalid" };
  const hint = "does it belong to another cluster, or have another secret?";
  return { shown: `a certificate signed by another authority (${code}): ${hint}`, fault: "otherAuthority" };
}

export function explainDialled(failure: Error): Error {
  const code = codeOf(failure);
  // Node reports certificate errors of OpenSSL without the prefix "ERR_".
  const isOfCertificate = !code.startsWith("ERR_") && /CERT|SIGNATURE|^INVALID_CA$|^INVALID_PURPOSE$/.test(code);
  if (!isOfCertificate) return explain(failure, dialled);
  const { shown, fault } = describeCertificate(code);
  return Object.assign(new Error(`it shows ${shown}`, { cause: failure }), { certificateFault: fault });
}

/**
 * @param hasSpoken whether the other end used TLS; with TLS, leaving early may mean that it did not accept this node's
 *   certificate
 */
export function explainLeft(hasSpoken: boolean): Error {
  const why = "it closed the connection before it introduced itself";
  return new Error(
    hasSpoken
      ? `${why}: it may not trust the authority that signed this node's certificate, or this node was paused or too busy to answer in time`
      : why,
  );
}

export function explainCalling(failure: Error): Error {
  return explain(failure, calling);
}

function explain(failure: Error, words: Words): Error {
  const code = codeOf(failure);
  // OpenSSL's own message contains memory addresses and line numbers of its source code.
  const plain =
    "reason" in failure && code.startsWith("ERR_SSL_") ? `TLS failed: ${String(failure.reason)}` : undefined;
  const message = words[code] ?? plain ?? joined(failure);
  return message === undefined ? failure : new Error(message, { cause: failure });
}

function codeOf(failure: Error): string {
  return "code" in failure ? String(failure.code) : "";
}

/** The error for a host with several addresses has no message of its own, only one for each address. */
function joined(failure: Error): string | undefined {
  if (!(failure instanceof AggregateError)) return undefined;
  return failure.errors.map((each) => (each instanceof Error ? each.message : String(each))).join("; ");
}
