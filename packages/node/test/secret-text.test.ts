import { createHash, X509Certificate } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { Archive } from "../src/backup/continuous/archive.ts";
import { BackupKey } from "../src/backup/continuous/encryption.ts";
import { FolderTarget } from "../src/backup/continuous/folder-target.ts";
import { keysOf } from "../src/backup/continuous/open.ts";
import { keysFromSecret } from "../src/certificates/secret.ts";
import { readSecrets } from "../src/config/secret-text.ts";
import { newFolder } from "./folders.ts";

/** What `openssl rand` prints; with a width, wrapped at it. */
function random(
  bytes: number,
  seed = "",
  encoding: "base64" | "hex" = "base64",
  width = encoding === "hex" ? 9999 : 64,
) {
  const text = createHash("shake256", { outputLength: bytes }).update(`${bytes} ${seed}`).digest(encoding);
  return text.replaceAll(new RegExp(`.{${width}}(?=.)`, "g"), "$&\n");
}

const textsOf = (...lines: string[]) => readSecrets(lines.join("\n")).map(({ text }) => text);
const firstLineOf = (text: string) => text.split("\n")[0];
const secret = random(32);
const comment = "# Managed by Ansible";

test.each([
  comment,
  "#short",
  "; Managed by Ansible",
  "// Managed by Ansible",
  "//ManagedByAnsible/x",
  "-- Managed by Ansible",
  "---",
  "-".repeat(40),
  "/".repeat(64),
  `#${random(32, "old")}`,
  `//${random(32, "old")}`,
])("the comment %s is no secret", (line) => {
  expect(textsOf(line, secret, line)).toEqual([secret]);
  expect(() => textsOf("", line)).toThrow("line 2 is a comment, and no secret follows");
});

test.each([
  "managed by ansible",
  "prod-k8s-cluster-eu1",
  "2027-01-08T17-00-00Z",
  "0000000000000000",
  "ManagedByAnsible",
  "managed-by-ansible-2026",
  "DO_NOT_EDIT_THIS_FILE",
  "=".repeat(20),
  "[secrets.of.synod]",
  "$ANSIBLE_VAULT;1.1;AES256",
  "このファイルは自動生成されています。編集禁止",
])("the remark %s is refused beside a secret", (line) => {
  expect(() => textsOf(secret, "\r", line)).toThrow("line 3 is neither random text nor a comment");
});

test.each([
  [`-----BEGIN PRIVATE KEY-----\n${random(100)}\n-----END PRIVATE KEY-----`, "begins a PEM file"],
  [`${secret} # since May`, "has a comment"],
  ["/* Managed by Ansible */", "has a comment"],
  [`SYNOD_SECRET=${secret}`, "has the form NAME=value"],
  ["Managed by Ansible", "is a sentence"],
  ["bash: openssl: command not found", "is a sentence"],
  ["openssl rand -base64 32", "is a placeholder, a command"],
  ["<your-secret-here>", "is a placeholder"],
  ["/etc/synod/secret.txt", "is a placeholder, a command or the name of a file"],
  ["export SYNOD_SECRET=", "has the form NAME=value"],
  ["$(openssl rand -base64 32)", "is a variable that was not replaced"],
  ['"{{ synod_secret }}"', "is a variable that was not replaced"],
])("%s is refused even alone, and is not quoted", (text, fault) => {
  expect(() => textsOf(text)).toThrow(`line 1 ${fault}`);
  expect(() => textsOf(text)).not.toThrow(secret);
});

test("a passphrase is a secret as the only line, or after literal:", () => {
  const phrase = "a secret for this test, and no other";
  expect(textsOf("", phrase, "")).toEqual([phrase]);
  expect(textsOf(`literal:${phrase}`, secret, `literal: ${comment}`)).toEqual([phrase, secret, comment]);
});

test("a secret may begin with two slashes", () => {
  expect(textsOf(`//${secret.slice(2)}`, comment)).toEqual([`//${secret.slice(2)}`]);
});

test("whatever openssl rand prints can be changed to a new secret as the drill does it", () => {
  for (let bytes = 12; bytes <= 300; bytes += 1) {
    for (const old of [random(bytes, "old"), random(bytes, "old", "hex"), random(bytes, "old", "base64", 76)]) {
      const before = textsOf(old, secret);
      const after = textsOf(secret, old);
      expect([textsOf(comment, old)[0], before[0], before.at(-1)]).toEqual([
        firstLineOf(old),
        firstLineOf(old),
        secret,
      ]);
      expect(after.slice(0, 2)).toEqual([secret, firstLineOf(old)]);
    }
  }
});

test.each([
  random(49),
  random(60),
  random(64),
  random(100),
  random(756),
  random(64, "", "base64", 76),
  random(32, "", "hex", 60),
])("a wrapped secret is one secret: %#", (wrapped) => expect(textsOf(wrapped)).toEqual([firstLineOf(wrapped)]));

test("secrets that fill a line remain a list, and an empty line separates any two", () => {
  const lists = [
    [random(48), random(48, "new")],
    [random(48), random(16, "", "hex")],
    [random(32, "", "hex"), random(16, "", "hex")],
  ];
  for (const list of lists) expect(textsOf(...list)).toEqual(list);
  expect(textsOf(random(48), "", random(16))).toEqual([random(48), random(16)]);
});

test("peers trust neither a comment nor the end of a wrapped secret", () => {
  const [first = "", last = ""] = random(64).split("\n");
  const { authority } = keysFromSecret([comment, first, last].join("\n"));
  expect(authority.match(/BEGIN/g)).toHaveLength(1);
  expect(new X509Certificate(authority).subject).toBe(new X509Certificate(keysFromSecret(first).authority).subject);
});

test("a backup opens with the line that once encrypted it, and new files get the real secret", async () => {
  const target = newFolder();
  const keyFile = join(target, "key");
  const archiveWith = (...lines: string[]) => {
    writeFileSync(keyFile, lines.join("\n"));
    return new Archive(new FolderTarget(target), "cluster", keysOf({ target, keyFile }));
  };
  const body = Buffer.from("state");
  for (const [name, line] of Object.entries({ comment, short: random(16) }))
    await new Archive(new FolderTarget(target), "cluster", [new BackupKey(line)]).write(name, body);
  await expect(archiveWith(comment, secret).read("comment")).rejects.toThrow("is encrypted");
  const archive = archiveWith(random(48), random(16), `literal:${comment}`);
  await archive.write("new", body);
  for (const name of ["comment", "short"]) expect(await archive.read(name)).toMatchObject({ body });
  expect(await archiveWith(random(48)).read("new")).toMatchObject({ body });
});
