/**
 * Reads certificate revocation lists (CRLs, RFC 5280, section 5.1). OpenSSL would apply them only to new connections, and would refuse
 * everybody once a list has expired, or if one authority has none.
 */
import type { X509Certificate } from "node:crypto";

/** A value in DER, without its tag and length. */
interface Value {
  readonly tag: number;
  readonly bytes: Buffer;
}

const tags = { integer: 0x02, utcTime: 0x17, generalizedTime: 0x18, bmpString: 0x1e, sequence: 0x30, version: 0xa0 };

class RevocationLists {
  /** The serial numbers by their issuer, because two authorities may use the same number. */
  readonly #serials = new Map<string, Set<string>>();

  /** @param text one or more lists in PEM @throws RangeError if there is none, or one is incomplete */
  constructor(text: string) {
    const blocks = text.split("-----BEGIN X509 CRL-----").slice(1);
    if (blocks.length === 0) throw new RangeError("it contains no list");
    for (const block of blocks) {
      const end = block.indexOf("-----END X509 CRL-----");
      if (end < 0) throw incomplete();
      const lists = valuesIn(Buffer.from(block.slice(0, end), "base64"));
      if (lists.length === 0) throw incomplete();
      for (const list of lists) this.#add(list);
    }
  }

  has({ raw }: X509Certificate): boolean {
    const fields = signedFieldsOf(valuesIn(raw)[0]);
    const [serial, , issuer] = fields[0]?.tag === tags.version ? fields.slice(1) : fields;
    return this.#serials.get(nameOf(issuer))?.has(serialOf(serial)) === true;
  }

  #add(list: Value): void {
    const fields = signedFieldsOf(list);
    const [, issuer, issued, ...rest] = fields[0]?.tag === tags.integer ? fields.slice(1) : fields;
    if (issued?.tag !== tags.utcTime && issued?.tag !== tags.generalizedTime)
      throw new RangeError("it is something else");
    const serials = this.#serials.get(nameOf(issuer)) ?? new Set();
    this.#serials.set(nameOf(issuer), serials);
    const entries = rest.find(({ tag }) => tag === tags.sequence);
    for (const entry of entries === undefined ? [] : partsOf(entries)) serials.add(serialOf(partsOf(entry)[0]));
  }
}

function signedFieldsOf(signed: Value | undefined): readonly Value[] {
  return partsOf(partsOf(signed)[0]);
}

/** Some tools write the name of an authority into its lists with other types of strings, or in another order, than in its certificates. */
function nameOf(name: Value | undefined): string {
  const attributes = partsOf(name).flatMap(partsOf).map(partsOf);
  const textOf = ({ tag, bytes }: Value): string =>
    new TextDecoder(tag === tags.bmpString ? "utf-16be" : "utf-8").decode(bytes);
  const shown = attributes.map(
    ([type, value]) => `${type?.bytes.toString("hex")}=${value && textOf(value).toLowerCase()}`,
  );
  return shown.sort().join("\n");
}

function serialOf(serial: Value | undefined): string {
  if (serial?.tag !== tags.integer) throw incomplete();
  return serial.bytes.toString("hex").replace(/^0+/, "");
}

function partsOf(value: Value | undefined): readonly Value[] {
  if (value === undefined) throw incomplete();
  return valuesIn(value.bytes);
}

function valuesIn(bytes: Buffer): readonly Value[] {
  const values: Value[] = [];
  for (let at = 0; at < bytes.length;) {
    const [tag = 0, first = 0] = bytes.subarray(at, at + 2);
    // A long length has its own size in the first byte.
    const lengthBytes = first < 0x80 ? 0 : first - 0x80;
    const start = at + 2 + lengthBytes;
    if (start > bytes.length || first === 0x80 || lengthBytes > 4) throw incomplete();
    at = start + (lengthBytes === 0 ? first : bytes.readUIntBE(start - lengthBytes, lengthBytes));
    if (at > bytes.length) throw incomplete();
    values.push({ tag, bytes: bytes.subarray(start, at) });
  }
  return values;
}

function incomplete(): RangeError {
  return new RangeError("it is incomplete or damaged");
}

/** A peer opens new connections in each round, and a list may be long. A process has one list for each of its two protocols. */
const recent: { readonly text: string; readonly lists: RevocationLists }[] = [];

/** @throws RangeError */
export function revocationListsIn(text: string): RevocationLists {
  const known = recent.find((each) => each.text === text);
  if (known !== undefined) return known.lists;
  const lists = new RevocationLists(text);
  if (recent.unshift({ text, lists }) > 2) recent.pop();
  return lists;
}
