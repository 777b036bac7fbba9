/** Revocation lists that openssl has made, with a member that is started as etcd. */
import { connect } from "@synod/client";
import { checkCertificateFiles } from "@synod/node/internal";
import { freePorts } from "@synod/transports/network";
import { X509Certificate } from "node:crypto";
import { readFileSync, renameSync, writeFileSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import { watchAt } from "./drills/etcd-tls.ts";
import { EtcdMembers, eventually, run } from "./etcd-members.ts";

/** The authority `root` signs `member`, `ada` and the authority `team`, which signs `bob`. Ada and Bob have the same serial number. */
async function authoritiesOf(members: EtcdMembers) {
  const openssl = (words: string) => run("openssl", words.split(" "), { cwd: members.folder });
  const read = (name: string): string => readFileSync(members.path(name), "utf8");
  const key = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes";
  await openssl(`req -x509 ${key} -subj /O=Example/CN=root -keyout root.key -out root.crt`);
  const holders = { member: ["root", 1], team: ["root", 2], ada: ["root", 200], bob: ["team", 200] } as const;
  for (const [name, [issuer, serial]] of Object.entries(holders)) {
    writeFileSync(members.path("uses"), name === "team" ? "basicConstraints=CA:true" : "subjectAltName=IP:127.0.0.1");
    await openssl(`req ${key} -subj /CN=${name} -keyout ${name}.key -out request`);
    const signer = `-CA ${issuer}.crt -CAkey ${issuer}.key -set_serial ${serial}`;
    await openssl(`x509 -req -in request ${signer} -extfile uses -out ${name}.crt`);
  }
  writeFileSync(
    members.path("config"),
    "[ca]\ndefault_ca=own\n[own]\ndatabase=index\ndefault_md=sha256\ndefault_crl_days=1\n" +
      "new_certs_dir=.\nrand_serial=yes\npolicy=any\n[any]\ncommonName=supplied\n",
  );
  // An earlier certificate for the key of `team`, which no list names.
  writeFileSync(members.path("index"), "");
  writeFileSync(members.path("uses"), "basicConstraints=CA:true");
  await openssl("req -new -key team.key -subj /CN=team -out request");
  const dates = "-startdate 200101000000Z -enddate 210101000000Z";
  await openssl(
    `ca -batch -notext -config config -keyfile root.key -cert root.crt ${dates} -extfile uses -in request -out expired.crt`,
  );
  return {
    read,
    keysOf: (name: string) => ({
      authority: read("root.crt"),
      certificate: `${read(`${name}.crt`)}${name === "bob" ? read("team.crt") : ""}`,
      key: read(`${name}.key`),
    }),
    /** The root's list in PEM and in DER. */
    async listOf(...names: readonly string[]) {
      const serials = names.map((name) => new X509Certificate(read(`${name}.crt`)).serialNumber);
      const lines = serials.map(
        (serial) => `R\t400101000000Z\t200101000000Z,keyCompromise\t${serial}\tunknown\t/CN=any\n`,
      );
      writeFileSync(members.path("index"), lines.join(""));
      await openssl("ca -config config -gencrl -keyfile root.key -cert root.crt -out list.pem");
      await openssl("crl -in list.pem -outform DER -out list.der");
      return { pem: read("list.pem"), der: readFileSync(members.path("list.der")) };
    },
  };
}

test(
  "a changed list closes the connections of both protocols, and a damaged one changes nothing",
  { timeout: 300_000 },
  async () => {
    const members = new EtcdMembers();
    const { read, keysOf, listOf } = await authoritiesOf(members);
    const { authority: root } = keysOf("ada");
    const crl = members.path("crl");
    const publish = (list: string | Uint8Array): void => {
      writeFileSync(`${crl}.new`, list);
      renameSync(`${crl}.new`, crl);
    };
    const [peer = "", client = ""] = (await freePorts(2)).map((port) => `127.0.0.1:${port}`);
    const files = { "cert-file": "member.crt", "key-file": "member.key", "trusted-ca-file": "root.crt" };
    publish((await listOf()).pem);
    void members.start("member", [
      ...Object.entries(files).flatMap(([flag, file]) =>
        ["", "peer-"].map((of) => `--${of}${flag}=${members.path(file)}`),
      ),
      ...[`--client-crl-file=${crl}`, `--peer-crl-file=${crl}`, `--data-dir=${members.path("data")}`],
      ...[`--listen-peer-urls=https://${peer}`, `--initial-advertise-peer-urls=https://${peer}`],
      ...[`--listen-client-urls=https://${client}`, `--advertise-client-urls=https://${client}`],
    ]);
    await eventually(() => expect(members.logs.get("member")).toContain("clients of etcd are served at"));

    const reach = (name: string, deadlineMs: number, more = {}) =>
      connect({ endpoints: [peer], tls: { ...keysOf(name), ...more }, deadlineMs });
    const open = async (name: string) => {
      const cluster = await reach(name, 60_000);
      onTestFinished(() => cluster.close());
      const watch = await watchAt(client, keysOf(name));
      expect(watch).toEqual({ isClosed: false });
      return async () => ({
        etcd: !watch?.isClosed,
        native: await cluster.ask(1, "status").then(Boolean, () => false),
      });
    };
    const expectRefused = async (name: string): Promise<void> => {
      await eventually(() =>
        expect(reach(name, 300)).rejects.toThrow("the caller shows a certificate that its authority has revoked"),
      );
      expect(await watchAt(client, keysOf(name))).toBeUndefined();
    };
    const ada = await open("ada");
    const bob = await open("bob");

    // A fault in another file does not delay the list.
    const { der, pem } = await listOf("ada");
    const ownKey = read("member.key");
    writeFileSync(members.path("member.key"), read("ada.key"));
    await eventually(() => expect(members.logs.get("member")).toContain("not the key of"));
    publish(der);
    await eventually(async () => expect(await ada()).toEqual({ etcd: false, native: false }));
    writeFileSync(members.path("member.key"), ownKey);
    expect(await bob()).toEqual({ etcd: true, native: true });
    publish(der.subarray(0, -1));
    await eventually(() => expect(members.logs.get("member")).toMatch(/incomplete or damaged.* continues with/));
    await expectRefused("ada");

    // As an editor on Windows saves it.
    publish(Buffer.from(`\ufeff${pem}${(await listOf("team")).pem}`.replaceAll("\n", "\r\n"), "utf16le"));
    await eventually(async () => expect(await bob()).toEqual({ etcd: false, native: false }));
    for (const name of ["ada", "bob"]) await expectRefused(name);
    const hiding = { certificate: ["bob.crt", "expired.crt", "team.crt"].map(read).join("") };
    await eventually(() => expect(reach("bob", 300, hiding)).rejects.toThrow("an expired or unknown issuer"));
    expect(await watchAt(client, { ...keysOf("bob"), ...hiding })).toBeUndefined();

    publish((await listOf()).pem);
    await eventually(async () => expect(await ada()).toMatchObject({ native: true }));

    // Bob's certificate leads to the remaining authority only through that of his team.
    for (const trusted of [`${root}${keysOf("team").certificate}`, root]) {
      const changes = (): number | undefined =>
        members.logs.get("member")?.split("with the renewed certificate").length;
      const before = changes();
      writeFileSync(members.path("root.crt"), trusted);
      await eventually(() => expect(changes()).not.toBe(before));
      // An expired copy does no harm if the node itself has the valid one.
      const outdated = { ...keysOf("bob"), certificate: ["bob.crt", "expired.crt"].map(read).join("") };
      if (trusted !== root) await eventually(async () => expect(await watchAt(client, outdated)).toBeDefined());
    }
    expect(await (await open("bob"))()).toEqual({ etcd: true, native: true });

    const ofServer = { crl: (await listOf("member")).pem };
    await eventually(() =>
      expect(reach("ada", 300, ofServer)).rejects.toThrow("it shows a certificate that its authority has revoked"),
    );

    const certificate = new X509Certificate(root);
    const cut = Array.from(der, (_, length) => der.subarray(0, length));
    for (const wrong of [...cut, pem.slice(0, -30), certificate.raw, certificate.toString()]) {
      writeFileSync(members.path("wrong"), wrong);
      expect(checkCertificateFiles({ crl: members.path("wrong") }).faults).toEqual([
        ["crl", expect.stringContaining("expected a list of revoked certificates"), expect.any(Error)],
      ]);
    }
  },
);
