/** An intermediate authority that is trusted without its root. */
import { connect } from "@synod/client";
import { EtcdConnection } from "@synod/etcd";
import { freePorts } from "@synod/transports/network";
import { trustAnchorsOf } from "@synod/transports/internal/network";
import { readFileSync, writeFileSync } from "node:fs";
import { expect, onTestFinished, test, vi } from "vitest";
import { EtcdMembers, eventually, run } from "./etcd-members.ts";

const issuers = ["expired", "servers", "team", "other"];

/** The root signs each issuer, and each issuer one certificate. Returns a function that reads the files. */
async function signAll(members: EtcdMembers) {
  const openssl = (words: string) => run("openssl", words.split(" "), { cwd: members.folder });
  const read = (...names: string[]): string => names.map((name) => readFileSync(members.path(name), "utf8")).join("");
  const newKey = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes";
  const sign = async (name: string, issuer: string, uses: string, days = 1): Promise<void> => {
    writeFileSync(members.path("uses"), uses);
    await openssl(`req ${newKey} -subj /CN=${name} -keyout ${name}.key -out request`);
    const signer = `-CA ${issuer}.crt -CAkey ${issuer}.key -CAcreateserial -days ${days}`;
    await openssl(`x509 -req -in request ${signer} -extfile uses -out ${name}.crt`);
  };
  await openssl(`req -x509 ${newKey} -subj /CN=root -keyout root.key -out root.crt`);
  for (const issuer of issuers) {
    const uses = `basicConstraints=CA:true\n${issuer === "servers" ? "extendedKeyUsage=serverAuth" : ""}`;
    await sign(issuer, "root", uses, issuer === "expired" ? 0 : 1);
    await sign(`of-${issuer}`, issuer, "subjectAltName=IP:127.0.0.1");
  }
  return read;
}

test("such an authority gets no trust if it is commented out, follows a damaged one, or is not valid yet", async () => {
  const team = (await signAll(new EtcdMembers()))("team.crt");
  const isTrusted = (text: string): boolean => trustAnchorsOf(text).join().includes("TRUSTED");
  for (const text of [team, `\uFEFF${team.replaceAll("\n", "\r\n")}`]) expect(isTrusted(text)).toBe(true);
  for (const text of [`#${team}`, team.replaceAll(/^/gm, "# "), `${team.slice(0, 200)}\n${team}`])
    expect(isTrusted(text)).toBe(false);
  const clock = vi.spyOn(Date, "now").mockReturnValue(0);
  onTestFinished(() => clock.mockRestore());
  expect(isTrusted(team)).toBe(false);
});

test("a member trusts what such an authority may sign, and nothing else of its root", async () => {
  const members = new EtcdMembers();
  const read = await signAll(members);
  writeFileSync(members.path("trusted.crt"), read("team.crt", "expired.crt", "servers.crt"));

  const [peer = "", client = ""] = (await freePorts(2)).map((port) => `127.0.0.1:${port}`);
  const files = { "cert-file": "of-team.crt", "key-file": "of-team.key", "trusted-ca-file": "trusted.crt" };
  void members.start("member", [
    ...Object.entries(files).flatMap(([flag, file]) =>
      ["", "peer-"].map((of) => `--${of}${flag}=${members.path(file)}`),
    ),
    ...[`--listen-peer-urls=https://${peer}`, `--initial-advertise-peer-urls=https://${peer}`],
    ...[`--listen-client-urls=https://${client}`, `--advertise-client-urls=https://${client}`],
    `--data-dir=${members.path("data")}`,
  ]);
  await eventually(() => expect(members.logs.get("member")).toContain("clients of etcd are served at"));

  for (const issuer of issuers) {
    const ca = read("team.crt");
    const cert = read(`of-${issuer}.crt`, `${issuer}.crt`, "root.crt");
    const key = read(`of-${issuer}.key`);
    const deadlineMs = issuer === "team" ? 60_000 : 1000;
    const outcomes = await Promise.allSettled([
      connect({ endpoints: [peer], tls: { authority: ca, certificate: cert, key }, deadlineMs }).then((cluster) =>
        cluster.close(),
      ),
      EtcdConnection.open({ endpoints: [client], tls: { ca, cert, key } }).then((connection) =>
        connection[Symbol.dispose](),
      ),
    ]);
    const status = issuer === "team" ? "fulfilled" : "rejected";
    expect(outcomes, issuer).toMatchObject([{ status }, { status }]);
  }
});
