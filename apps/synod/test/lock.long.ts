/**
 * Tests `synod lock` and `synod elect` as scripts use them.
 */
import { connect } from "@synod/client";
import { loadClientConfigPromise } from "@synod/node/internal/client";
import { shellWord } from "@synod/cli/output";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, readFileSync } from "node:fs";
import { createInterface } from "node:readline";
import { expect, onTestFinished, test, vi } from "vitest";
import { beginCluster } from "./one-node-cluster.ts";
import { newFolder, Program, program, run } from "./program.ts";
import { runHere } from "./run-here.ts";

test("a command runs while the client holds the lock, and ends when the lock is lost", async () => {
  const cluster = await beginCluster(newFolder());
  // A busy machine may keep the client from the cluster for seconds.
  const jobs = ["lock", ...cluster, "--ttl", "5000", "--holder", "one", "jobs"];
  const first = new Program(...jobs, "sh", "-c", 'echo "$SYNOD_LOCK $SYNOD_LOCK_TOKEN"; read line; exit 7');
  const [name, token] = (await first.line()).split(" ");
  expect(name).toBe("jobs");
  expect(await run(["holder", "jobs", ...cluster])).toMatchObject({ code: 0, stdout: "one\n" });
  const second = new Program(...jobs, "sh", "-c", "echo $SYNOD_LOCK_TOKEN; sleep 1000");
  expect(await first.end("go on\n")).toMatchObject({ code: 7, stderr: "" });
  expect(Number(await second.line())).toBeGreaterThan(Number(token));
  expect(await run(["break-lock", "jobs", ...cluster])).toMatchObject({ code: 0, stdout: "(integer) 1\n" });
  expect(await second.ended).toMatchObject({
    code: 143,
    stderr: expect.stringMatching(/the lock jobs is lost.*ending sh/),
  });

  const leader = new Program("elect", ...cluster, "leader", "sh", "-c", "echo leads; sleep 1000");
  expect(await leader.line()).toBe("leads");
  expect(await leader.signal("SIGTERM")).toMatchObject({ code: 143 });
  // The leader has resigned, so the next client need not wait for its `--ttl`.
  expect(await run(["elect", ...cluster, "leader", "true"])).toMatchObject({ code: 0, stdout: "", stderr: "" });
  expect(await run(["lock", ...cluster, "jobs", "no-such-program"])).toMatchObject({
    code: 1,
    stderr: expect.stringMatching(/no-such-program cannot be run: .*ENOENT/),
  });

  // These commands run as in a script of the holder, and of a holder before it.
  const remote = await connect(await loadClientConfigPromise({ file: cluster[1] ?? "" }));
  const lock = await remote.client().lock("report", { ttlMs: 600_000 });
  const write = (asHolder: number, ...words: readonly string[]) => {
    vi.stubEnv("SYNOD_LOCK", "report").stubEnv("SYNOD_LOCK_TOKEN", String(asHolder));
    return runHere([...words, "--lock", ...cluster]).finally(() => vi.unstubAllEnvs());
  };
  expect(await write(lock.token, "put", "done", "2")).toMatchObject({ code: 0, stdout: "OK\n" });
  const lost = { code: 1, stdout: "", stderr: expect.stringContaining("the lock report is lost") };
  expect(await write(lock.token - 1, "put", "done", "1")).toMatchObject(lost);
  expect(await write(lock.token - 1, "transact", '{"success":[{"kind":"delete","key":"done"}]}')).toMatchObject(lost);
  expect(await runHere(["get", "done", ...cluster])).toMatchObject({ stdout: "2\n" });
  expect(await runHere(["put", "done", "3", "--lock", ...cluster])).toMatchObject({
    code: 1,
    stderr: expect.stringContaining("--lock needs the variables SYNOD_LOCK and SYNOD_LOCK_TOKEN"),
  });
  await remote.close();
});

test("the programs that a command has started end before the lock is released, also after SIGHUP", async () => {
  const cluster = await beginCluster(newFolder());
  const lockFor = (ttl: string) => ["lock", ...cluster, "--ttl", ttl, `jobs ${ttl}`];
  const lock = lockFor("10000");
  // This program needs longer to end than a lost lock would allow.
  const careful = `(trap 'echo ends; sleep 1; echo done; exit' TERM; echo works; while :; do sleep 0.1; done) 2>/dev/null; true`;
  const first = new Program(...lock, "sh", "-c", careful);
  expect(await first.line()).toBe("works");
  void first.signal("SIGHUP");
  expect(await first.line()).toBe("ends");
  expect(await first.signal("SIGHUP")).toMatchObject({ code: 143, stdout: "works\nends\ndone\n" });
  // It keeps stdout open, so `ended` waits for it.
  const stubborn = "(trap '' TERM; echo works; sleep 1000); true";
  const second = new Program(...lockFor("3000"), "sh", "-c", stubborn);
  expect(await second.line()).toBe("works");
  expect(await second.signal("SIGTERM")).toMatchObject({ code: 143 });
  const third = new Program(...lock, "sh", "-c", "echo works; sleep 1000");
  expect(await third.line()).toBe("works");
  expect(await third.signal("SIGQUIT")).toMatchObject({ code: 143 });
  // This program makes a process group of its own.
  const fourth = new Program(...lock, "sh", "-c", "timeout 1000 sh -c 'echo works; exec sleep 1000'; true");
  expect(await fourth.line()).toBe("works");
  expect(await fourth.signal("SIGHUP")).toMatchObject({ code: 143, stderr: expect.stringContaining("with setsid") });
  expect(await run([...lock, "sh", "-c", "sleep 1000 & kill $$"])).toMatchObject({ code: 143 });
  expect(await run([...lock, "echo", "--ttl", "1", "--", "-x"])).toMatchObject({ code: 0, stdout: "--ttl 1 -- -x\n" });
  expect(await run([...lock, ""])).toMatchObject({ code: 1, stderr: expect.stringMatching(/^.*cannot be run.*\n$/) });
});

test("Ctrl-Z pauses the command, which does not continue if the lock was lost meanwhile", async () => {
  const cluster = await beginCluster(newFolder());
  const lock = ["lock", ...cluster, "--ttl", "5000", "jobs"];
  const holder = new Program(...lock, "sh", "-c", "echo $$ $PPID; exec sleep 1000");
  const pids = (await holder.line()).split(" ");
  const arePaused = () => pids.map((pid) => readFileSync(`/proc/${pid}/stat`, "utf8").includes(") T "));
  for (const signal of ["SIGTSTP", "SIGCONT", "SIGTSTP"] as const) {
    void holder.signal(signal);
    await expect.poll(arePaused, { timeout: 10_000 }).toEqual(pids.map(() => signal === "SIGTSTP"));
  }
  expect(await run([...lock, "true"])).toMatchObject({ code: 0 });
  expect(await holder.signal("SIGCONT")).toMatchObject({
    code: 137,
    stderr: expect.stringContaining("lost during the pause"),
  });
});

test("Ctrl-Z at a terminal also pauses a command with its own process group", async () => {
  const cluster = await beginCluster(newFolder());
  const lock = [process.execPath, ...program(), "lock", ...cluster, "jobs"].map(shellWord).join(" ");
  const terminal = spawn("script", ["--quiet", "--command", "sh -i", "/dev/null"]);
  const lines = createInterface(terminal.stdout);
  terminal.stdin.write(`${lock} timeout 1000 sh -c 'echo pid $$; exec sleep 1000'\n`);
  let pid: string | undefined;
  lines.on("line", (line) => (pid ??= /pid (\d+)/.exec(line)?.[1]));
  await expect.poll(() => pid, { timeout: 30_000 }).toBeDefined();
  const isPaused = () => readFileSync(`/proc/${pid}/stat`, "utf8").includes(") T ");
  terminal.stdin.write("\x1a");
  await expect.poll(isPaused, { timeout: 10_000 }).toBe(true);
  terminal.stdin.write("fg; exit\n");
  await expect.poll(isPaused, { timeout: 10_000 }).toBe(false);
  process.kill(Number(pid));
  await once(terminal, "exit");
});

test("a command ends when its lock is lost, also while nobody reads the errors of synod", async () => {
  const cluster = await beginCluster(newFolder());
  const lock = [process.execPath, ...program(), "lock", ...cluster, "--ttl", "5000", "jobs"];
  const noisy = ["sh", "-c", "echo $$; exec cat /dev/zero >&2"];
  // The errors go into a pipe whose reader first waits for a line of input.
  const pipeline = `exec 3>&1 4<&0; "$@" 2>&1 >&3 </dev/null | { read line <&4; tr -d '\\0'; }`;
  const shell = spawn("sh", ["-c", pipeline, "sh", ...lock, ...noisy]);
  onTestFinished(() => void shell.stdin.end());
  const lines = createInterface(shell.stdout)[Symbol.asyncIterator]();
  const { value: pid } = await lines.next();
  await run(["break-lock", "jobs", ...cluster]);
  await expect.poll(() => existsSync(`/proc/${pid}`)).toBe(false);
  shell.stdin.write("read\n");
  expect((await lines.next()).value).toContain("the lock jobs is lost");
});
