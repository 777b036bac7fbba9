/**
 * The commands of the `synod` program. Only the requested command and its group are loaded, because loading all of them would
 * cost each start a second of processor time.
 */
import * as Command from "effect/cli/Command";

/** The groups in the order of the help text. */
const groups = [
  { names: ["up"], open: async () => [(await import("./up-command.ts")).upCommand] },
  { names: ["init"], open: async () => [(await import("./node/init.ts")).initCommand] },
  { names: ["certificate"], open: async () => [(await import("./certificate/command.ts")).certificateCommand] },
  { names: ["node"], open: async () => [(await import("./node/command.ts")).nodeCommand] },
  { names: ["recover"], open: async () => [(await import("./recover/command.ts")).recoverCommand] },
  { names: ["etcd"], open: async () => [(await import("./as-etcd/command.ts")).etcdCommand] },
  {
    names: [
      ...["put", "get", "append", "delete", "delete-prefix", "cas", "keys", "count", "entries", "watch"],
      ...["record", "transact", "compact", "grant", "renew", "revoke"],
      ...["send", "messages"],
      ...["status", "leader", "holder", "break-lock", "members", "transfer", "snapshot", "connect"],
    ],
    open: async () => (await import("./remote/commands.ts")).remoteClusterCommands,
  },
  {
    names: ["machines", "jobs", "runs", "schedules", "locks"],
    open: async () => (await import("./inspect/commands.ts")).inspectingCommands,
  },
  { names: ["doctor"], open: async () => [(await import("./doctor/command.ts")).doctorCommand] },
  { names: ["console"], open: async () => [(await import("./console/command.ts")).consoleCommand] },
  { names: ["history"], open: async () => [(await import("./history/history-command.ts")).historyCommand] },
  {
    names: ["restore-prefix"],
    open: async () => [(await import("./history/restore-command.ts")).restorePrefixCommand],
  },
  { names: ["backup"], open: async () => [(await import("./backup/command.ts")).backupCommand] },
  { names: ["import", "export"], open: async () => (await import("./etcd/copy-commands.ts")).copyCommands },
  {
    names: ["reset-accounts"],
    open: async () => [(await import("./etcd/reset-accounts-command.ts")).resetAccountsCommand],
  },
  { names: ["lock", "elect"], open: async () => (await import("./lock/command.ts")).lockCommands },
  { names: ["trace"], open: async () => [(await import("./trace-command.ts")).traceCommand] },
  { names: ["play"], open: async () => [(await import("./play/command.ts")).playCommand] },
  { names: ["bench"], open: async () => [(await import("@synod/test-tools/bench")).benchCommand] },
  {
    names: ["check", "replay", "museum"],
    open: async () => (await import("@synod/test-tools/check")).simulatingCommands,
  },
  { names: ["explore"], open: async () => [(await import("@synod/test-tools/explore")).exploreCommand] },
  { names: ["torture"], open: async () => [(await import("@synod/test-tools/torture")).tortureCommand] },
];

/** The program with the commands that these words need. */
export async function synodFor(words: readonly string[]) {
  const commands = await Promise.all(groupsFor(words).map(({ open }) => open()));
  return Command.make("synod").pipe(
    Command.withDescription("A replicated key-value store: run a cluster, use it, and test it"),
    Command.withSubcommands(commands.flat()),
  );
}

/** The help text and the suggestions for an unknown command need all groups. */
function groupsFor([first = "", ...rest]: readonly string[]): typeof groups {
  if (first === "--version" && rest.length === 0) return [];
  const named = groups.filter(({ names }) => names.includes(first));
  return named.length === 0 ? groups : named;
}
