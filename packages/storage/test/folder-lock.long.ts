import { fork, spawnSync, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import fs, { cpSync, writeFileSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { hostname } from "node:os";
import { join } from "node:path";
import { Worker } from "node:worker_threads";
import { expect, onTestFinished, test, vi } from "vitest";
import { lockFolder, StorageError } from "@synod/storage";
import { temporaryFolder } from "./places.ts";

const program = new URL("lock-holder.ts", import.meta.url);
const execArgv = ["--conditions=@synod/source"];

/** A process that tries to lock `folder`, and lives until the test ends. */
class Opener {
  readonly #child: ChildProcess;

  /** @param command the program that starts it; by default, the test itself */
  constructor(folder: string, command: readonly string[] = []) {
    const [execPath = process.execPath, ...words] = command;
    const node = command.length === 0 ? execArgv : [...words, process.execPath, ...execArgv];
    this.#child = fork(program, [folder], { execPath, execArgv: node });
    onTestFinished(() => this.kill());
  }

  get pid(): number {
    return this.#child.pid ?? 0;
  }

  /** "held", or why not. */
  async answer(): Promise<unknown> {
    const [answer] = await once(this.#child, "message");
    return answer;
  }

  async kill(): Promise<void> {
    if (this.#child.exitCode !== null || this.#child.signalCode !== null) return;
    const exited = once(this.#child, "exit");
    this.#child.kill("SIGKILL");
    await exited;
  }
}

function inUse(folder: string, by: string): unknown {
  return expect.objectContaining({ reason: "in-use", where: folder, message: `${folder}: in use by ${by}` });
}

test("if the file system does not support flock(2), BusyBox exits as if another process had the lock, and the folder opens", () => {
  const folder = temporaryFolder();
  const busyBox = "#!/bin/sh\necho 'flock: Function not implemented' >&2\nexit 1\n";
  writeFileSync(join(folder, "flock"), busyBox, { mode: 0o755 });
  vi.stubEnv("PATH", folder);
  onTestFinished(() => void vi.unstubAllEnvs());
  lockFolder(join(folder, "data")).release();
});

test("a second user in the same process is refused until the first releases the lock", () => {
  const folder = join(temporaryFolder(), "data");
  const lock = lockFolder(folder);
  expect(() => lockFolder(folder)).toThrow(StorageError);
  expect(() => lockFolder(folder)).toThrow(
    inUse(folder, `process ${process.pid}, which is this one: close the cluster or node that uses it`),
  );
  lock.release();
  {
    using _held = lockFolder(folder);
    // The lock is another's by now.
    lock.release();
    expect(() => lockFolder(folder)).toThrow(StorageError);
  }
  lockFolder(folder).release();
});

test("a second process is refused, and takes over after the first was killed", async () => {
  const folder = temporaryFolder();
  const holder = new Opener(folder);
  expect(await holder.answer()).toBe("held");
  expect(() => lockFolder(folder)).toThrow(inUse(folder, `process ${holder.pid}`));
  await holder.kill();
  lockFolder(folder).release();
});

const container = ["unshare", "--map-root-user", "--pid", "--fork", "--kill-child", "--mount-proc"] as const;
const hasContainers = spawnSync(container[0], [...container.slice(1), "true"]).status === 0;

test.runIf(hasContainers)(
  "a process of another container is refused, even after the owner has read its own files",
  async () => {
    const folder = temporaryFolder();
    const lock = lockFolder(folder);
    expect(await new Opener(folder, container).answer()).toContain(`in use by process ${process.pid}`);
    // POSIX drops the locks of a file when its process closes any descriptor of it.
    cpSync(folder, `${temporaryFolder()}/copy`, { recursive: true });
    expect(await new Opener(folder, container).answer()).toContain(`in use by process ${process.pid}`);
    lock.release();
    const holder = new Opener(folder, container);
    expect(await holder.answer()).toBe("held");
    expect(() => lockFolder(folder)).toThrow(inUse(folder, `process 1 of another container or machine, ${hostname()}`));
    // What is killed at once is the command that started it.
    await holder.kill();
    await vi.waitFor(() => lockFolder(folder).release(), { timeout: 60_000 });
  },
);

test("a lock ends with the thread that took it", async () => {
  const folder = temporaryFolder();
  const worker = new Worker(program, { argv: [folder], execArgv });
  const [answer] = await once(worker, "message");
  expect(answer).toBe("held");
  expect(() => lockFolder(folder)).toThrow(StorageError);
  await worker.terminate();
  lockFolder(folder).release();
});

test("of many that try at once, only one gets the lock", async () => {
  const folder = temporaryFolder();
  const openers = Array.from({ length: 4 }, () => new Opener(folder));
  const answers = await Promise.all(openers.map((opener) => opener.answer()));
  expect(answers.filter((answer) => answer === "held")).toHaveLength(1);
});

test("a copy of a folder in use can be locked", () => {
  const folder = temporaryFolder();
  using _held = lockFolder(folder);
  const copy = join(temporaryFolder(), "copy");
  cpSync(folder, copy, { recursive: true });
  lockFolder(copy).release();
});

test("a folder is unlocked even if the file that names its holder cannot be removed", () => {
  const folder = temporaryFolder();
  const lock = lockFolder(folder);
  using _remove = vi.spyOn(fs, "rmSync").mockImplementationOnce(() => {
    throw new Error("EIO");
  });
  syncBuiltinESMExports();
  onTestFinished(syncBuiltinESMExports);
  expect(() => lock.release()).toThrow("EIO");
  expect(() => lockFolder(folder).release()).not.toThrow();
});
