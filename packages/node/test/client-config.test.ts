import { loadClientConfigPromise, type ClientConfig } from "@synod/node";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { newAuthority, newCertificate } from "../src/certificates/authority.ts";
import { failFiles } from "./failing-files.ts";
import { newFolder } from "./folders.ts";

const cluster = "0f3ad2c1-5b7e-4c55-9a30-6f1f8f9b2f10";
const authority = newAuthority(cluster);
const client = newCertificate(authority, { cluster, client: "billing", may: "write" });

/** A client's folder, with this in its file. */
function folderWith(text: string): string {
  const folder = newFolder();
  writeFileSync(join(folder, "authority.pem"), authority.certificate);
  writeFileSync(join(folder, "certificate.pem"), client.certificate);
  writeFileSync(join(folder, "key.pem"), client.key);
  writeFileSync(join(folder, "synod.yaml"), text);
  return folder;
}

const tls = "tls: { authority: authority.pem, certificate: certificate.pem, key: key.pem }";
const endpoints = "endpoints: [10.0.0.1:4400, '[::1]:4400']";
const expected: ClientConfig = {
  endpoints: ["10.0.0.1:4400", "[::1]:4400"],
  tls: { authority: authority.certificate, certificate: client.certificate, key: client.key },
};

const faultOf = (sources: Parameters<typeof loadClientConfigPromise>[0]): Promise<string> =>
  loadClientConfigPromise(sources).then(String, (reason: Error) => reason.message);

test("a configuration file is found by name, through the environment, and in the working directory", async () => {
  const folder = folderWith(`${endpoints}\n${tls}\n`);
  const file = join(folder, "synod.yaml");
  expect(await loadClientConfigPromise({ file, environment: {} })).toEqual(expected);
  expect(await loadClientConfigPromise({ environment: { SYNOD_CONFIG: file } })).toEqual(expected);
  const before = process.cwd();
  onTestFinished(() => process.chdir(before));
  process.chdir(folder);
  expect(await loadClientConfigPromise({ environment: {} })).toEqual(expected);
});

test("variables and flags can replace the file", async () => {
  const folder = folderWith("");
  const environment = {
    SYNOD_ENDPOINTS: "a:1, b:2",
    SYNOD_AUTHORITY: join(folder, "authority.pem"),
    SYNOD_TOKEN: "hunter2",
  };
  const ofToken = { endpoints: ["a:1", "b:2"], tls: { authority: authority.certificate }, token: "hunter2" };
  expect(await loadClientConfigPromise({ environment })).toEqual(ofToken);
  const flags = { endpoints: "c:3", tls: "plain" };
  const plain = { endpoints: ["c:3"], tls: "plain", token: "hunter2" };
  expect(await loadClientConfigPromise({ environment: { SYNOD_TOKEN: "hunter2" }, flags })).toEqual(plain);
});

test.each([
  [tls, "synod.yaml: endpoints: missing; expected HOST:PORT of some nodes"],
  [`endpoints: []\n${tls}`, "synod.yaml:1: endpoints: expected HOST:PORT of some nodes"],
  [
    `endpoints: a:1,b\n${tls}`,
    'synod.yaml:1: endpoints: expected HOST:PORT of some nodes, such as 10.0.0.1:4400,10.0.0.2:4400; got "a:1,b"',
  ],
  [`endpoints:\n  - a:1\n  - http://b:1\n${tls}`, "synod.yaml:3: endpoints.1: expected HOST:PORT"],
  [
    endpoints,
    "synod.yaml: tls: missing; expected authority, certificate and key (or --secret-file for peers), or plain",
  ],
  [
    `${endpoints}\ntls: { authority: authority.pem }`,
    "synod.yaml:2: tls.certificate: missing; expected the file of the client's certificate, or a token",
  ],
  [`${endpoints}\ntls: { authority: authority.pem, certificate: certificate.pem }`, "synod.yaml:2: tls.key: missing"],
  [`${endpoints}\n${tls}\ntoken: hunter2`, "synod.yaml:3: token: expected a token or a certificate, got both"],
  [
    `${endpoints}\n${tls.replace("key.pem", "nokey.pem")}`,
    "nokey.pem: expected a private key without a passphrase in PEM: there is no such file",
  ],
  [`cluster: x\nnode: 1`, "synod.yaml:2: this is the configuration of a node; the one for clients is synod.yaml"],
  [`endpoint: a:1\ntls: plain`, "synod.yaml:1: endpoint: there is no such setting; did you mean endpoints?"],
])("%j is refused, and the message contains the line", async (text, fault) => {
  const message = await faultOf({ file: join(folderWith(text), "synod.yaml"), environment: {} });
  expect(message).toContain(fault);
  expect(message).not.toContain("hunter2");
});

test("if a folder is named instead of a file, the message suggests the file in it", async () => {
  const folder = folderWith("tls: plain");
  expect(await faultOf({ file: folder, environment: {} })).toContain(`did you mean ${join(folder, "synod.yaml")}?`);
});

test("without any configuration, the message says what is needed", async () => {
  const before = process.cwd();
  onTestFinished(() => process.chdir(before));
  process.chdir(newFolder());
  expect(await faultOf({ environment: {} })).toMatch(/^there is no configuration: .* --config .* SYNOD_CONFIG/);
});

test("a list of endpoints in one text may end with a comma", async () => {
  const file = join(folderWith("endpoints: a:1, b:2,\ntls: plain\n"), "synod.yaml");
  expect(await loadClientConfigPromise({ file, environment: {} })).toMatchObject({ endpoints: ["a:1", "b:2"] });
});

test("a working directory that the user cannot enter has no configuration, but an unreadable file is an error", async () => {
  const sources = { environment: {}, flags: { endpoints: "10.0.0.1:4400", tls: "plain" } };
  for (const name of ["openSync", "readFileSync"] as const) failFiles(name, /synod\.yaml$/, "EACCES");
  const before = process.cwd();
  onTestFinished(() => process.chdir(before));
  process.chdir(folderWith(endpoints));
  expect(await faultOf(sources)).toContain("synod.yaml: cannot be read");
  failFiles("lstatSync", /synod\.yaml$/, "EACCES");
  expect(await loadClientConfigPromise(sources)).toMatchObject({ endpoints: ["10.0.0.1:4400"] });
});
