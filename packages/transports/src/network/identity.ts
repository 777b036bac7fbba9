/**
 * The identity in a certificate of the cluster. It is a URI among the subject alternative names:
 *
 *     synod://CLUSTER/node/2
 *     synod://CLUSTER/client/NAME?may=write
 */
import { maxNode } from "@synod/protocol/internal";
import type { X509Certificate } from "node:crypto";

/** The permissions of clients. Each includes the ones before it. */
export const permissions = ["read", "write", "administer"] as const;
export type Permission = (typeof permissions)[number];

export interface NodeIdentity {
  /** The UUID of the cluster, in lower case. */
  readonly cluster: string;
  readonly node: number;
}

export interface ClientIdentity {
  readonly cluster: string;
  /** Its name: see `isClientName`. */
  readonly client: string;
  readonly may: Permission;
}

export type Identity = NodeIdentity | ClientIdentity;

/**
 * Whether a text can be the name of a client: up to 64 letters, digits, dots, dashes and underscores, beginning with a
 * letter or digit.
 */
export function isClientName(name: string): boolean {
  return /^[A-Za-z0-9][\w.-]{0,63}$/.test(name);
}

/** The URI of an identity. @throws RangeError when the identity is not valid */
export function identityUri(identity: Identity): string {
  const uri =
    "node" in identity
      ? `synod://${identity.cluster}/node/${identity.node}`
      : `synod://${identity.cluster}/client/${identity.client}?may=${identity.may}`;
  if (readUri(uri) === undefined) throw new RangeError(`${uri}: expected a UUID and a node number or a client's name`);
  return uri;
}

type Certificate = Pick<X509Certificate, "subjectAltName">;

/** The identities in certificates of connected clients, which are needed for each call. */
const known = new WeakMap<Certificate, { readonly identity: Identity | undefined }>();

/**
 * The identity that a certificate names; undefined when it names none or several. The caller must check that the
 * cluster's authority signed it.
 */
export function identityOf(certificate: Certificate): Identity | undefined {
  const found = known.get(certificate) ?? { identity: readIdentity(certificate) };
  known.set(certificate, found);
  return found.identity;
}

function readIdentity({ subjectAltName = "" }: Certificate): Identity | undefined {
  const uris = alternativeNames(subjectAltName)?.filter((name) => name.startsWith("URI:synod:")) ?? [];
  return uris[0] === undefined || uris.length > 1 ? undefined : readUri(uris[0].slice("URI:".length));
}

const uuid = "[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}";
const uriPattern = new RegExp(
  `^synod://(?<cluster>${uuid})/(?:node/(?<node>[1-9]\\d{0,8})|client/(?<client>[^/?]+)\\?may=(?<may>\\w+))$`,
);

function readUri(uri: string): Identity | undefined {
  const { cluster, node, client, may } = uriPattern.exec(uri)?.groups ?? {};
  if (cluster === undefined) return undefined;
  if (node !== undefined) return Number(node) <= maxNode ? { cluster, node: Number(node) } : undefined;
  const permission = permissions.find((each) => each === may);
  if (client === undefined || !isClientName(client) || permission === undefined) return undefined;
  return { cluster, client, may: permission };
}

/**
 * The subject alternative names as `KIND:VALUE`. Node joins them with commas, and quotes a value that itself contains a
 * comma or a quote. Identities never do, so quoted values are skipped. Undefined when the text does not have this form.
 */
function alternativeNames(joined: string): readonly string[] | undefined {
  const names: string[] = [];
  const next = /(?:(?<plain>[^:,"]+:[^,"]*)|[^:,"]+:"(?:[^"\\]|\\.)*")(?:, (?=.)|$)/y;
  while (next.lastIndex < joined.length) {
    const found = next.exec(joined);
    if (found === null) return undefined;
    if (found.groups?.["plain"] !== undefined) names.push(found.groups["plain"]);
  }
  return names;
}
