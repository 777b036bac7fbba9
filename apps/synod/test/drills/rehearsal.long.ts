import { freePorts } from "@synod/transports/network";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { expect, onTestFinished, test, vi } from "vitest";
import { commandsUnder, Drill, patiently } from "./drill.ts";
import { Load } from "./load.ts";

test("a restore is rehearsed beside the working cluster", { timeout: 600_000 }, async () => {
  const drill = await Drill.of("peers");
  drill.flags = ["--backup", "backup"];
  await drill.startAll();
  const load = await Load.on(drill);
  await load.cluster.client().put("greeting", "hello", { deadlineMs: patiently.timeout });
  const revision = await load.cluster.client().revision();
  await vi.waitFor(
    () => drill.run(`synod backup restore --backup backup --revision ${revision} --output state`),
    patiently,
  );

  const address = `127.0.0.1:${(await freePorts(1))[0]}`;
  const [secret = "", restore = "", start = "", read = ""] = commandsUnder("Rehearse a restore").map((line) =>
    line.replaceAll("/mnt/backup", "backup").replaceAll("127.0.0.1:4500", address),
  );
  await drill.run(secret);
  expect(await drill.run(restore)).toContain("the restored state is that of");
  const command = `exec bin/${start.replace(/ *#.*/, "")} --observe 127.0.0.1:0`;
  const rehearsal = spawn("sh", ["-c", command], { cwd: drill.folder, stdio: "ignore" });
  const ended = once(rehearsal, "close");
  onTestFinished(async () => void (rehearsal.kill("SIGKILL"), await ended));
  expect(await vi.waitFor(() => drill.run(read), patiently)).toContain("hello");

  await load.advance();
  await load.expectIn(load.cluster);
  await drill.ready();
});
