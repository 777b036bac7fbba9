/** The keys of a peer. From a secret, it makes them itself and writes them to files, which its node reads like any others. */
import { errorCode, isThere, nodeFiles, renameSync } from "@synod/storage/internal";
import { secureContextOf } from "@synod/transports/internal/network";
import { chmodSync, writeFileSync } from "node:fs";
import { hostname, networkInterfaces } from "node:os";
import { join } from "node:path";
import { checkCertificateFiles, keysIn } from "../certificates/certificate-files.ts";
import { RenewableKeys } from "@synod/transports/internal/network";
import { renewKeys, watchFiles } from "../certificates/renewable-keys.ts";
import { keysFromSecret } from "../certificates/secret.ts";
import type { CertificateFiles, PeerConfig } from "../config/node-config.ts";
import { readTextFile } from "../config/text-file.ts";

/** Certificates are valid for two years. */
const renewalMs = 30 * 24 * 3_600_000;
/** If the clock is set back by more than this, the peer makes a new certificate. */
const clockStepMs = 3_600_000;
const names = ["authority", "key", "certificate"] as const;

export class PeerKeys {
  readonly files: CertificateFiles | "plain";
  /** Undefined without TLS. The object stays the same, so that clients use renewed keys when they connect again. */
  readonly keys: RenewableKeys | undefined;
  readonly #config: PeerConfig;
  #made: { readonly secret: string; readonly at: number } | undefined;

  /** @throws Error if the secret or the certificates cannot be used */
  constructor(config: PeerConfig) {
    const { tls, data } = config;
    const file = (name: string): string => join(data, "tls", name);
    this.#config = config;
    const own = { authority: file("authority.pem"), certificate: file("certificate.pem"), key: file("key.pem") };
    this.files = tls === "plain" || "key" in tls ? tls : own;
    this.keys = tls === "plain" ? undefined : new RenewableKeys({ authority: "" });
    try {
      this.refresh();
    } catch (failure) {
      // A full disk must not prevent a restart. The next call of `refresh` tries again, and its caller logs the failure.
      if (errorCode(failure) === undefined || !isThere(own.certificate)) throw failure;
      this.#read();
    }
  }

  /** Reads the secret or the certificates again, and returns whether the keys have changed. @throws Error */
  refresh(): boolean {
    if (this.files !== "plain") this.#renew(this.files);
    return this.#read();
  }

  /** Calls back when the file of the secret or of a certificate has changed. The result ends that. */
  watch(changed: () => void): () => void {
    const { tls } = this.#config;
    return watchFiles(tls === "plain" || "secret" in tls ? [] : Object.values(tls), changed);
  }

  #read(): boolean {
    const { files, keys } = this;
    if (files === "plain" || keys === undefined) return false;
    return renewKeys(keys, files.crl, () => {
      const read = keysIn(checkCertificateFiles({ ...files, crl: undefined }));
      secureContextOf(read);
      return read;
    });
  }

  #renew(files: CertificateFiles): void {
    const { tls, data, peers, advertise, aliases = [] } = this.#config;
    if (tls === "plain" || "key" in tls) return;
    const secret = "secret" in tls ? tls.secret : readTextFile(tls.secretFile);
    const ageMs = Date.now() - (this.#made?.at ?? 0);
    // A certificate from a clock that was ahead is not valid yet.
    const isValid = secret === this.#made?.secret && ageMs > -clockStepMs && ageMs < renewalMs;
    // The folder may have been emptied while the peer runs.
    if (isValid && names.every((name) => isThere(files[name]))) return;
    // Clients of etcd check the name or address under which they call.
    const addresses = Object.values(networkInterfaces()).flatMap((each) => each?.map(({ address }) => address) ?? []);
    const hosts = [hostname(), ...[...peers, ...(advertise ? [advertise] : [])].map(({ host }) => host), ...addresses];
    const made = keysFromSecret(secret, [...new Set([...hosts, ...aliases])]);
    nodeFiles().createFolder(join(data, "tls"));
    chmodSync(join(data, "tls"), 0o700);
    // If the disk fills up meanwhile, the old key and certificate must still belong together.
    for (const name of names)
      writeFileSync(`${files[name]}.new`, made[name] ?? "", { flush: true, mode: name === "key" ? 0o600 : 0o644 });
    for (const name of names) renameSync(`${files[name]}.new`, files[name]);
    nodeFiles().syncFolder(join(data, "tls"));
    this.#made = { secret, at: Date.now() };
  }
}
