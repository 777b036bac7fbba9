/** What is deployed fits the program: its settings, its ports and its memory. */
import { runPromise } from "@synod/actors";
import { nodeVariables } from "@synod/node";
import { loadPeerConfig } from "@synod/node/internal";
import { createHash, X509Certificate } from "node:crypto";
import { globSync, mkdtempSync, readFileSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { parse, parseAllDocuments } from "yaml";
import { PeerKeys } from "../../src/peers/peer-keys.ts";

const deploy = join(import.meta.dirname, "../../../../deploy");
const read = (path: string): string => readFileSync(join(deploy, path), "utf8");
const secret = "a secret for the pods of tests";
const mebibyte = 1024 * 1024;

const manifests = parseAllDocuments(read("kubernetes/synod.yaml")).map((document) => document.toJS());
const { replicas, template } = manifests.find(({ kind }) => kind === "StatefulSet").spec;
const [container] = template.spec.containers;

/** The configuration of a pod in the namespace `shop`. */
function configOfPod() {
  const variables: readonly { name: string; value?: string }[] = container.env;
  const values = variables.map(({ name, value }) => [name, value?.replaceAll("$(POD_NAMESPACE)", "shop")]);
  return runPromise(loadPeerConfig({ environment: { ...Object.fromEntries(values), SYNOD_SECRET: secret } }));
}

test.each(["kubernetes/synod.yaml", "compose/compose.yaml", "container/Dockerfile"])(
  "%s uses only settings that exist",
  (path) => {
    const names = [...nodeVariables.map(({ name }) => name), "secret", "endpoints"];
    const settings = names.map((name) => `SYNOD_${name.toUpperCase().replaceAll("-", "_")}`);
    const named = [...new Set(read(path).match(/SYNOD_\w+/g))];
    expect(named).not.toEqual([]);
    expect(named.filter((name) => !settings.includes(name))).toEqual([]);
  },
);

test("the plain manifests are those that deploy/kubernetes/render.sh has written from the present chart", () => {
  const [, rendered = "", sum] = /^([^]*)# (\w+)\n$/.exec(read("kubernetes/synod.yaml")) ?? [];
  const chart = globSync("helm/**", { cwd: deploy }).filter((path) => statSync(join(deploy, path)).isFile());
  const text = [rendered, ...chart.toSorted().map(read)].join("");
  expect(createHash("sha256").update(text).digest("hex")).toBe(sum);
});

test("a pod knows the size of its cluster, listens at its ports, and has memory for its quota", async () => {
  const { size, listen, observe, etcd, quotaBytes = Infinity } = await configOfPod();
  expect(size).toBe(replicas);
  expect(container.ports).toEqual([
    { name: "synod", containerPort: listen.port },
    { name: "observe", containerPort: observe.port },
    { name: "etcd", containerPort: etcd?.port },
  ]);
  expect([container.livenessProbe.httpGet.path, container.readinessProbe.httpGet.path]).toEqual([
    "/healthz",
    "/readyz",
  ]);
  expect(parseInt(container.resources.limits.memory) * mebibyte).toBeGreaterThan(5 * quotaBytes);
});

test("the certificate of a pod has each name of the Service for clients", async () => {
  const data = mkdtempSync(join(tmpdir(), "synod-pod-"));
  onTestFinished(() => rmSync(data, { recursive: true }));
  const certificate = new X509Certificate(new PeerKeys({ ...(await configOfPod()), data }).keys?.certificate ?? "");
  const { name } = manifests.find(({ kind, spec }) => kind === "Service" && spec.clusterIP !== "None").metadata;
  const hosts = [name, `${name}.shop`, `${name}.shop.svc`, `${name}.shop.svc.cluster.local`];
  expect(hosts.map((host) => certificate.checkHost(host))).toEqual(hosts);
});

test("the services of the compose file list each other, and have memory for their quota", async () => {
  const { secret: _, ...peers } = parse(read("compose/compose.yaml"), { merge: true }).services;
  for (const name of Object.keys(peers)) {
    const environment = { ...peers[name].environment, SYNOD_SECRET_FILE: "", SYNOD_SECRET: secret };
    const config = await runPromise(loadPeerConfig({ environment }));
    expect(config.peers.map(({ host }) => host)).toEqual(Object.keys(peers));
    expect(parseInt(peers[name].mem_limit) * mebibyte).toBeGreaterThan(5 * (config.quotaBytes ?? Infinity));
  }
});
