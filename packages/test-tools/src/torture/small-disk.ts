/** Puts the data of a node on its own small disk, which the run can fill. The disk is visible only to this run. */
import { runTool } from "./tools.ts";

const memorySize = "64m";
/** A node allows rows up to a quarter of the room on its disk, and a recovery keeps the old folder there. */
const diskPerBallast = 8;
/** For the log and the ledger. */
const spareBytes = 512 * 2 ** 20;

/**
 * Moves the contents of the folder to a disk in memory, or with tables to one in a file.
 *
 * @returns what copies the contents back to the folder; a file keeps them instead
 */
export async function mountSmallDisk(data: string, ballastBytes: number): Promise<() => Promise<unknown>> {
  await runTool("mkdir", "-p", data);
  if (ballastBytes > 0) {
    const image = `${data}.img`;
    await runTool("truncate", "--size", String(spareBytes + diskPerBallast * ballastBytes), image);
    await runTool("mkfs.ext4", "-q", "-m", "0", "-d", data, image);
    await runTool("mount", "-o", "loop", image, data);
    return () => runTool("umount", data);
  }
  const aside = `${data}.aside`;
  await runTool("mkdir", "-p", aside);
  await runTool("mount", "-t", "tmpfs", "-o", `size=${memorySize}`, "tmpfs", aside);
  await runTool("cp", "-a", `${data}/.`, aside);
  await runTool("mount", "--move", aside, data);
  await runTool("rmdir", aside);
  return () => copyBack(data);
}

async function copyBack(data: string): Promise<void> {
  const aside = `${data}.aside`;
  await runTool("cp", "-a", data, aside);
  await runTool("umount", data);
  await runTool("cp", "-a", `${aside}/.`, data);
  await runTool("rm", "-r", aside);
}
