/**
 * Puts the data of a node on its own small disk, which the run can fill. The disk is in memory and visible only to this
 * run.
 */
import { runTool } from "./tools.ts";

const size = "64m";

/** Moves the contents of the folder to the disk. */
export async function mountSmallDisk(data: string): Promise<void> {
  const aside = `${data}.aside`;
  await runTool("mkdir", "-p", data, aside);
  await runTool("mount", "-t", "tmpfs", "-o", `size=${size}`, "tmpfs", aside);
  await runTool("cp", "-a", `${data}/.`, aside);
  await runTool("mount", "--move", aside, data);
  await runTool("rmdir", aside);
}

/** Copies the contents of the disk back to the folder. */
export async function unmountSmallDisk(data: string): Promise<void> {
  const aside = `${data}.aside`;
  await runTool("cp", "-a", data, aside);
  await runTool("umount", data);
  await runTool("cp", "-a", `${aside}/.`, data);
  await runTool("rm", "-r", aside);
}
