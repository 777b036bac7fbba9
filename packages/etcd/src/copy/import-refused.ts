/** An import cannot go on until the operator has done what the message says. */
export class ImportRefused extends Error {
  override readonly name = "ImportRefused";
}
