/**
 * A network with a namespace for each machine, connected by a bridge. Faults drop single packets, as on a real network,
 * so connections hang without an error.
 */
import * as Effect from "effect/Effect";
import type * as Scope from "effect/Scope";
import { spawn } from "node:child_process";
import { join } from "node:path";
import type { ProgramError } from "@synod/cli/failure";
import { attempt } from "../attempt.ts";
import { canRun, killedWithParent, runTool } from "../tools.ts";
import type { Network, Undo } from "./network.ts";

const bridge = "synod";
const addressOf = (machine: number): string => `10.77.0.${machine === 0 ? 254 : machine}`;
const spaceOf = (machine: number): string => `machine${machine}`;
const linkOf = (machine: number): string => `link${machine}`;

/** The delay of one direction in milliseconds, and how much it varies. */
const delay = "60+40";

/** @param folder for the files of the tools */
export const openNamespaces = Effect.fnUntraced(function* (
  folder: string,
  machines: readonly number[],
): Effect.fn.Return<Network, ProgramError, Scope.Scope> {
  yield* attempt(() => connect(machines));
  const canDelay = canRun("sh", "-c", "command -v vde_switch && command -v wirefilter");
  if (canDelay) for (const machine of machines) yield* openDetour(folder, machine);
  return {
    about: `a network namespace for each node${canDelay ? "" : "; no delays: vde_switch and wirefilter are not installed"}`,
    isAlone: true,
    settle: async (machine) => ({ host: addressOf(machine), flags: [], etcd: `${addressOf(machine)}:2379` }),
    on: (machine, command) => ["ip", "netns", "exec", spaceOf(machine), ...command],
    cut: (from, to) => drop(to, "ip", "saddr", addressOf(from)),
    lose: (machine, percent) => drop(machine, "numgen", "random", "mod", "100", "<", String(percent)),
    delay: canDelay ? detour : undefined,
  };
});

async function connect(machines: readonly number[]): Promise<void> {
  // The names of namespaces are mounts. This one is visible only to this run.
  await runTool("mkdir", "-p", "/run/netns");
  await runTool("mount", "-t", "tmpfs", "tmpfs", "/run/netns");
  await runTool("ip", "link", "set", "lo", "up");
  await runTool("ip", "link", "add", bridge, "type", "bridge");
  await runTool("ip", "address", "add", `${addressOf(0)}/24`, "dev", bridge);
  await runTool("ip", "link", "set", bridge, "up");
  await filter([]);
  for (const machine of machines) {
    const space = spaceOf(machine);
    const link = linkOf(machine);
    await runTool("ip", "netns", "add", space);
    await runTool("ip", "link", "add", link, "type", "veth", "peer", "name", "eth0", "netns", space);
    await runTool("ip", "link", "set", link, "master", bridge, "up");
    await runTool("ip", "-n", space, "link", "set", "lo", "up");
    await runTool("ip", "-n", space, "address", "add", `${addressOf(machine)}/24`, "dev", "eth0");
    await runTool("ip", "-n", space, "link", "set", "eth0", "up");
    await filter(["ip", "netns", "exec", space]);
  }
}

/** @param inside the command that runs another one inside the namespace */
async function filter(inside: readonly string[]): Promise<void> {
  const [program = "", ...words] = [...inside, "nft"];
  await runTool(program, ...words, "add table inet synod");
  await runTool(program, ...words, "add chain inet synod input { type filter hook input priority 0; }");
}

/** Drops the packets to a machine that match the rule. */
async function drop(machine: number, ...match: readonly string[]): Promise<Undo> {
  const [program = "", ...words] = machine === 0 ? ["nft"] : ["ip", "netns", "exec", spaceOf(machine), "nft"];
  const said = await runTool(program, ...words, "-ea", `add rule inet synod input ${match.join(" ")} drop`);
  const handle = /# handle (\d+)/.exec(said)?.[1] ?? "";
  return async () => void (await runTool(program, ...words, `delete rule inet synod input handle ${handle}`));
}

/**
 * Creates a second path from a machine to the bridge, which delays all packets. Many kernels cannot delay packets
 * themselves.
 */
const openDetour = Effect.fnUntraced(function* (
  folder: string,
  machine: number,
): Effect.fn.Return<void, ProgramError, Scope.Scope> {
  const near = `near${machine}`;
  const far = `far${machine}`;
  const slow = `slow${machine}`;
  yield* attempt(async () => {
    for (const tap of [near, far]) await runTool("ip", "tuntap", "add", tap, "mode", "tap");
    await runTool("ip", "link", "add", slow, "type", "bridge");
    await runTool("ip", "link", "set", near, "master", slow, "up");
    await runTool("ip", "link", "set", far, "master", bridge, "up");
    await runTool("ip", "link", "set", slow, "up");
  });
  const socket = join(folder, `switch${machine}`);
  yield* background("vde_switch", "--hub", "--tap", near, "--sock", socket);
  yield* attempt(() => runTool("sh", "-c", `until [ -S "$1/ctl" ]; do sleep 0.1; done`, "sh", socket));
  yield* background("wirefilter", "-v", `${socket}:tap://${far}`, "-d", delay);
});

async function detour(machine: number): Promise<Undo> {
  await runTool("ip", "link", "set", linkOf(machine), "master", `slow${machine}`);
  return async () => void (await runTool("ip", "link", "set", linkOf(machine), "master", bridge));
}

/** Runs a tool until its input or the scope closes. */
function background(program: string, ...words: readonly string[]): Effect.Effect<void, never, Scope.Scope> {
  return Effect.asVoid(
    Effect.acquireRelease(
      Effect.sync(() => {
        const [first = "", ...rest] = killedWithParent([program, ...words]);
        return spawn(first, rest, { stdio: ["pipe", "ignore", "ignore"] });
      }),
      (child) => Effect.sync(() => child.kill("SIGKILL")),
    ),
  );
}
