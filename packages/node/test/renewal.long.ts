/** A certificate that is renewed while the thread of a node starts, which takes as long as its log is. */
import { makeNodeFolder, Node } from "@synod/node/internal";
import { freePorts } from "@synod/transports/network";
import * as Effect from "effect/Effect";
import { EventEmitter, once } from "node:events";
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { join } from "node:path";
import { connect } from "node:tls";
import { BroadcastChannel } from "node:worker_threads";
import { expect, onTestFinished, test, vi } from "vitest";
import { newAuthority, newCertificate } from "../src/certificates/authority.ts";
import { FileKeys, watchFiles } from "../src/certificates/renewable-keys.ts";
import { newFile, newFolder } from "./folders.ts";
import { soon } from "./patience.ts";

const cluster = "0f3ad2c1-5b7e-4c55-9a30-6f1f8f9b2f10";
const authority = newAuthority(cluster);

/** Checks the files when the test requests it, instead of every few seconds. */
function lookAtFiles(): () => void {
  const { watchFile } = fs;
  const looks: (() => void)[] = [];
  Object.assign(fs, {
    watchFile: (_path: string, _options: unknown, changed: () => void) => {
      looks.push(changed);
      return new EventEmitter();
    },
  });
  syncBuiltinESMExports();
  onTestFinished(() => {
    Object.assign(fs, { watchFile });
    syncBuiltinESMExports();
  });
  return () => looks.at(0)?.();
}

test("a node uses the newest certificate, even if it was renewed while its thread started", async () => {
  const look = lookAtFiles();
  const [port = 0] = await freePorts(1);
  const place = { host: "127.0.0.1", port };
  const first = newCertificate(authority, { cluster, node: 1 });
  const tls = {
    certificate: newFile("certificate.pem", first.certificate),
    key: newFile("key.pem", first.key),
    authority: newFile("authority.pem", authority.certificate),
  };
  const config = {
    ...{ cluster, node: 1, joining: false, nodes: { 1: place }, protocol: "multi", clients: { tokens: [] }, tls },
    ...{ listen: place, advertise: place, observe: { host: "127.0.0.1", port: 0 }, data: join(newFolder(), "data") },
    machine: { url: new URL("./held-machine.ts", import.meta.url).href, factory: "newKeyValueMachine" },
  };
  await Effect.runPromise(makeNodeFolder(config));

  const shown = async (): Promise<string | undefined> => {
    const socket = connect({ ...place, ca: authority.certificate, checkServerIdentity: () => undefined });
    socket.on("error", () => undefined);
    await once(socket, "secureConnect");
    const certificate = socket.getPeerX509Certificate()?.toString();
    socket.destroy();
    return certificate;
  };
  const channel = new BroadcastChannel("held-machine");
  onTestFinished(() => channel.close());
  const renewWhileItStarts = async (starts: Promise<unknown>): Promise<void> => {
    await starts;
    const { certificate, key } = newCertificate(authority, { cluster, node: 1 });
    fs.writeFileSync(tls.certificate, certificate);
    fs.writeFileSync(tls.key, key);
    look();
    channel.postMessage("go");
    await vi.waitFor(async () => expect(await shown()).toBe(certificate), soon);
  };
  const starting = (): Promise<unknown> => new Promise((resolve) => (channel.onmessage = resolve));

  const notices: string[] = [];
  const node = Node.start(config, { onNotice: (notice) => notices.push(notice) });
  onTestFinished(async () => (await node).close());
  await renewWhileItStarts(starting());
  const again = starting();
  channel.postMessage("end");
  await renewWhileItStarts(again);

  // With invalid files, the node keeps its present certificate and its connections.
  const kept = await shown();
  const stranger = newCertificate(authority, { cluster, node: 2 });
  for (const [path, text, why] of [
    [tls.authority, "", /expected the certificate of the authority in PEM/],
    [tls.authority, authority.certificate.slice(0, 400), /expected the certificate of the authority in PEM/],
    [tls.certificate, stranger.certificate, /not the key of/],
  ] as const) {
    const before = fs.readFileSync(path);
    fs.writeFileSync(path, text);
    notices.length = 0;
    look();
    expect(notices).toEqual([expect.stringMatching(why)]);
    expect(notices[0]).toMatch(/the node continues with its present certificate$/);
    fs.writeFileSync(path, before);
  }
  expect(await shown()).toBe(kept);
});

test("files that could not be used are read again without another change, and the failure is reported once", async () => {
  const look = lookAtFiles();
  const failures: unknown[] = [];
  const read = vi.fn(() => {
    if (read.mock.calls.length < 3) throw new Error("not valid yet");
  });
  onTestFinished(watchFiles([newFile("certificate.pem", "")], read, (failure) => failures.push(failure)));
  look();
  await vi.waitFor(() => expect(read).toHaveReturned(), soon);
  expect(failures).toEqual([new Error("not valid yet")]);
});

test("a client repeats the reading with which it begins to follow its files", async () => {
  const warn = vi.spyOn(process, "emitWarning").mockReturnValue();
  onTestFinished(() => warn.mockRestore());
  const newKeys = () => ({ ...newCertificate(authority, { cluster, node: 1 }), authority: authority.certificate });
  const later = newKeys();
  const read = vi.fn(() => later).mockThrowOnce(new Error("not valid yet"));
  const renewed = vi.fn();
  onTestFinished(new FileKeys(newKeys(), {}, read).watch(renewed));
  await vi.waitFor(() => expect(renewed).toHaveBeenCalledWith(expect.objectContaining(later)), soon);
  expect(warn.mock.calls).toEqual([[expect.stringContaining("not valid yet"), "SynodWarning"]]);
});

test("many connections follow the same file without a warning", () => {
  using warn = vi.spyOn(process, "emitWarning");
  const paths = [newFile("certificate.pem", "")];
  for (let count = 0; count < 20; count++) onTestFinished(watchFiles(paths, () => undefined));
  expect(warn).not.toHaveBeenCalled();
});
