/** The command that repeats a run. */
import { usualProtocol, type SeedRun } from "@synod/museum/internal";

export function replayCommand({ seed, target, nodes, liars, length, faults, only, clients }: SeedRun): string {
  const isUsual = target.kind === "protocol" && target.name === usualProtocol;
  const flags: readonly (readonly [name: string, value: string | number | undefined])[] = [
    [target.kind, isUsual ? undefined : target.name],
    ["nodes", nodes],
    ["liars", liars],
    ["length", length],
    ["faults", faults?.join(",")],
    ["only", only?.join(",") === "" ? "none" : only?.join(",")],
    ["clients", clients],
  ];
  const given = flags.flatMap(([name, value]) => (value === undefined ? [] : [`--${name} ${value}`]));
  return ["npx synod replay", seed, ...given].join(" ");
}
