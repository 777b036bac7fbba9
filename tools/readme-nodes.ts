import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";

/** An example that contains the first address needs running nodes. */
const peers = ["127.0.0.1:4400", "127.0.0.1:4402", "127.0.0.1:4404"] as const;

const start = (command: readonly [string, ...string[]], folder: string): Promise<ChildProcess> =>
  new Promise((resolve, reject) => {
    const [program, ...args] = command;
    const child = spawn(program, args, { cwd: folder, stdio: ["ignore", "ignore", "pipe"] });
    let said = "";
    child.stderr.setEncoding("utf8").on("data", (text: string) => {
      said += text;
      if (said.includes(" runs node ")) resolve(child);
    });
    child.on("error", reject).on("exit", () => reject(new Error(`${command.join(" ")} has ended:\n${said}`)));
  });

/**
 * If an example connects to nodes, starts them as the README describes.
 *
 * @param synod the path of the command
 * @returns a function that ends them
 */
export const startReadmeNodes = async (
  examples: readonly string[],
  folder: string,
  node: string,
  synod: string,
): Promise<() => Promise<void>> => {
  if (!examples.some((example) => example.includes(`endpoints: ["${peers[0]}"]`))) return async () => undefined;
  writeFileSync(join(folder, "secret"), "the secret of the README\n");
  const words = [synod, "node", "--peers", peers.join(), "--secret-file", "secret"];
  const starts = await Promise.allSettled(
    peers.map((peer, index) => start([node, ...words, "--listen", peer, "--data", `peer${index}`], folder)),
  );
  const nodes = starts.flatMap((each) => (each.status === "fulfilled" ? [each.value] : []));
  const stop = async (): Promise<void> => {
    await Promise.all(
      nodes.map(async (child) => {
        const ended = once(child, "exit");
        child.kill();
        await ended;
      }),
    );
  };
  const failed = starts.find((each) => each.status === "rejected");
  if (failed === undefined) return stop;
  await stop();
  throw failed.reason;
};
