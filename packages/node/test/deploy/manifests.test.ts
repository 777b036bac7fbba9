/** What is deployed fits the program: its settings, its ports and its memory. */
import { runPromise } from "@synod/actors";
import { loadPeerConfig, nodeVariables } from "@synod/node/internal";
import { createHash, X509Certificate } from "node:crypto";
import { globSync, mkdtempSync, readFileSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, posix } from "node:path";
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

test("a pod and a service of the compose file can write to the temporary folder", () => {
  const { name } = container.volumeMounts.find(({ mountPath }: { mountPath: string }) => mountPath === "/tmp");
  expect(template.spec.volumes).toContainEqual({ name, emptyDir: {} });
  expect(parse(read("compose/compose.yaml"))["x-peer"].tmpfs).toEqual(["/tmp"]);
});

test("a policy guards the rollout of these pods", () => {
  const named = (wanted: string) => manifests.find(({ kind }) => kind === wanted);
  const { metadata, spec } = named("ValidatingAdmissionPolicy");
  expect(spec.matchConstraints.objectSelector.matchLabels).toEqual(template.metadata.labels);
  expect(named("ValidatingAdmissionPolicyBinding").spec).toMatchObject({
    policyName: metadata.name,
    paramRef: { name: named("StatefulSet").metadata.name },
    validationActions: ["Deny"],
  });
});

test("the images run the program of the package, and the one for kubeadm runs it as root", () => {
  const stages = read("container/Dockerfile").split(/^FROM /m);
  const stage = (name: string): string => stages.find((each) => each.includes(` AS ${name}\n`)) ?? expect.unreachable();
  const { bin } = JSON.parse(read("../package.json"));
  for (const name of ["synod", "etcd"])
    expect(stage("program")).toContain(`ln -s ${posix.join("/synod", bin.synod)} /usr/local/bin/${name}`);
  expect(stage("program") + stage("etcd")).not.toMatch(/^USER /m);
  expect(stages.at(-1)).toMatch(/^USER 1000$/m);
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
