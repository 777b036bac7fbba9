/**
 * Signatures for simulations. They are fast, the same in every run, and cannot be forged within the simulation. Only
 * the key ring knows the secrets. The signer of a node can sign only as that node.
 */
import { sameValue, type Signatures, type Statement } from "@synod/protocol/internal";

export interface SignerOptions {
  /** Returns the results of a batch later; by default immediately. */
  readonly later?: (job: () => void) => void;
}

export class KeyRing {
  /** Creates a signer that signs as `node`, and verifies signatures of all nodes. */
  signer(node: number, { later = (job) => job() }: SignerOptions = {}): Signatures {
    return {
      sign: (texts, done) => {
        const signatures = texts.map((text) => signatureOf(node, text));
        later(() => done(signatures));
      },
      verify: (statements, done) => {
        const valid = statements.map(isSigned);
        later(() => done(valid));
      },
    };
  }
}

function isSigned({ signer, text, signature }: Statement): boolean {
  return sameValue(signatureOf(signer, text), signature);
}

/** 8 bytes that depend on every bit of the text and on the signing node. */
function signatureOf(node: number, text: Uint8Array): Uint8Array {
  let one = Math.imul(node, 0x9e3779b1) ^ 0x811c9dc5;
  let other = Math.imul(node, 0x85ebca6b) ^ 0x2545f491;
  for (const byte of text) {
    one = Math.imul(one ^ byte, 0x01000193);
    other = Math.imul(other ^ (other >>> 15) ^ byte, 0x85ebca6b);
  }
  return Uint8Array.of(one, one >>> 8, one >>> 16, one >>> 24, other, other >>> 8, other >>> 16, other >>> 24);
}
