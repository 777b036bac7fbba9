/** Finds the flags that a measurement does not use, so that nobody takes its figures for those of these flags. */

const ofCluster = ["quorums", "recovery", "reads", "placement", "paths", "signatures", "volatile"] as const;
const ofLoad = ["operation", "keys", "commands"] as const;

const unusedWith = {
  etcd: [...ofCluster, ...ofLoad, "kills", "networked"],
  networked: [...ofCluster, ...ofLoad, "clients"],
  commands: ["volatile"],
  "operation command": ["payload"],
  "operation table": ["payload"],
  "operation workflow": ["keys"],
} as const;

type Measurement = keyof typeof unusedWith;

/** Whether each flag has a value other than its default. */
export type Given = Readonly<Record<Measurement | (typeof unusedWith)[Measurement][number], boolean>>;

/** Returns a warning for each given flag that has no effect. */
export function ignoredFlags(given: Given): readonly string[] {
  const apart = (["etcd", "networked"] as const).find((name) => given[name]);
  const chosen = apart
    ? [apart]
    : (["commands", "operation command", "operation table", "operation workflow"] as const).filter(
        (name) => given[name],
      );
  const warnings = chosen.flatMap((name) =>
    unusedWith[name].filter((flag) => given[flag]).map((flag) => `--${flag} has no effect with --${name}`),
  );
  return given.kills && !apart ? [...warnings, "--kills has no effect without --networked"] : warnings;
}
