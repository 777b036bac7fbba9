/** If stdout is a file, Node ignores a write that takes only a part, so a full disk would cut the output short without an error. */
import { fstatSync, writeFileSync } from "node:fs";

export function requireWholeOutput({ stdout } = process): void {
  if (!fstatSync(stdout.fd).isFile()) return;
  stdout._write = (chunk: Uint8Array, _encoding, done) => {
    try {
      writeFileSync(stdout.fd, chunk);
    } catch (failure) {
      return done(failure instanceof Error ? failure : new Error(String(failure)));
    }
    done();
  };
}
