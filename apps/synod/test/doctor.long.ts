import { freePorts } from "@synod/transports/network";
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { expect, test } from "vitest";
import { newFolder, Program } from "./program.ts";
import { runHere } from "./run-here.ts";

test("with the permission read, the doctor changes no revision, and finds a disk that no write has tried yet", async () => {
  const dir = newFolder();
  const [port] = await freePorts(1);
  await runHere(["init", "--dir", dir, "--host", `1=127.0.0.1:${port}`]);
  await runHere(["certificate", "client", "reader", "--may", "read", "--dir", dir]);
  const node = new Program("node", "--config", join(dir, "node1", "node.yaml"), "--observe", "127.0.0.1:0");
  await node.noticed(/node 1 runs at/);
  const as = (client: string) => ["--config", join(dir, client, "synod.yaml")];
  const ignored = ["backup", "no-tolerance", "slow-disk"].flatMap((kind) => ["--ignore", kind]);
  const doctor = () => runHere(["doctor", ...ignored, ...as("client-reader")]);

  expect(await doctor()).toMatchObject({ code: 0 });
  expect(await runHere(["connect", ...as("client")], "put k v\nrecord k\nget\nget k\n")).toMatchObject({
    code: 1,
    stdout: expect.stringMatching(/^OK\nk v \(revision 2,.*\n\(error\).*\n$/),
  });

  execFileSync("prlimit", [`--pid=${node.pid}`, "--fsize=1"]);
  expect(await doctor()).toMatchObject({ code: 1, stdout: expect.stringMatching(/^critical \(no-quorum\)[^]*EFBIG/) });
});
