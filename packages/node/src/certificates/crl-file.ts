/** Reads a file with lists of revoked certificates (CRLs), in PEM or DER. */
import { revocationListsIn, type RevocationLists } from "@synod/transports/internal/network";
import { readFileSync } from "node:fs";
import { showCause } from "../config/sources.ts";
import { decodeText } from "../config/text-file.ts";

/** The same object for as long as the file is unchanged. @throws Error that names the file */
export function readCrlFile(file: string): RevocationLists {
  try {
    const bytes = readFileSync(file);
    // DER begins with the tag of a sequence.
    const isDer = bytes[0] === 0x30 && !bytes.includes("-----BEGIN");
    const text = isDer
      ? `-----BEGIN X509 CRL-----\n${bytes.toString("base64")}\n-----END X509 CRL-----\n`
      : decodeText(bytes);
    return revocationListsIn(text);
  } catch (cause) {
    throw new Error(`${file}: expected a list of revoked certificates (CRL) in PEM or DER: ${showCause(cause)}`, {
      cause,
    });
  }
}
