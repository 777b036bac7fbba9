/** The flags of `synod bench`, and their checks. */
import { usualPlacement } from "@synod/actors/internal";
import { limits } from "@synod/protocol";
import * as Console from "effect/Console";
import * as Effect from "effect/Effect";
import * as Option from "effect/Option";
import * as Command from "effect/cli/Command";
import * as Flag from "effect/cli/Flag";
import {
  folder,
  isUsual,
  loaded,
  nodes,
  paths,
  placement,
  protocol,
  signatures,
  volatile,
} from "@synod/cli/cluster-flags";
import { json, quorums, reads, recovery, wholeNumber } from "@synod/cli/command-line";
import { failWith, ProgramError } from "@synod/cli/failure";
import { operations } from "./asking.ts";
import { bench, showBench } from "./bench.ts";
import { ignoredFlags } from "./ignored-flags.ts";
import { defaultClients, usualClients } from "./load.ts";
import { progress, showSoak, soak } from "./soak.ts";
import type { StreamSettings } from "./stream/stream.ts";

/** The largest message that fits into a value together with the two lengths before it. */
const mostMessageBytes = limits.valueBytes - 8;

export const benchCommand = Command.make(
  "bench",
  {
    protocol,
    nodes,
    quorums,
    recovery,
    reads,
    placement,
    paths,
    signatures,
    volatile,
    clients: wholeNumber("clients", 1, limits.clientCommands).pipe(
      Flag.withDescription(
        "How many clients, each with one command at a time. Default: 4096 with a store, 512 otherwise, and fewer if their values have more than 8 MiB together; with --commands, at most a tenth of these; with --etcd, 1, 64 and 256; with --operation send, as many messages as the members accept",
      ),
      Flag.optional,
    ),
    payloadBytes: wholeNumber("payload", 0, mostMessageBytes).pipe(
      Flag.withDescription("Bytes of each value or message. Default: 16, or 100 with --networked and --etcd"),
      Flag.optional,
    ),
    senders: wholeNumber("senders", 1, 1000).pipe(
      Flag.withDescription("With --operation send: how many members send. Default: all"),
      Flag.optional,
    ),
    operation: Flag.Literals("operation", operations).pipe(
      Flag.withDescription(
        "What the clients do: put (the default), get, stale-get (a get up to a second old), mixed (nine gets for each put), command (a transfer between two accounts of a defineMachine), table (the same between two rows of a table), workflow (a run of three empty steps), or send (messages to all members of derecho)",
      ),
      Flag.withDefault("put"),
    ),
    keys: wholeNumber("keys", 1, 10_000_000).pipe(
      Flag.withDescription(
        "How many keys the store has before the measurement. Default: one for each client. With --operation command or table: how many accounts, by default 10000",
      ),
      Flag.optional,
    ),
    seconds: wholeNumber("seconds", 1, 3600).pipe(
      Flag.withDescription("How many seconds to measure. Default: 5"),
      Flag.withDefault(5),
    ),
    commands: wholeNumber("commands", 10, Number.MAX_SAFE_INTEGER).pipe(
      Flag.withDescription(
        "Run this many durable commands instead, and report memory, disk use, speed and restart time",
      ),
      Flag.optional,
    ),
    data: folder.pipe(
      Flag.withDescription("The folder for the files of the run. Default: the temporary folder of the system"),
      Flag.optional,
    ),
    networked: Flag.Boolean("networked").pipe(
      Flag.withDescription(
        "Measure three processes on loopback, and three members of etcd if it is installed, with puts and linearizable reads of 1, 256 and 1024 clients",
      ),
      Flag.withDefault(false),
    ),
    etcd: Flag.Boolean("etcd").pipe(
      Flag.withDescription(
        "Measure three nodes behind etcd's protocol and three members of etcd, in turns, with etcd's client for Go. Needs etcd and go",
      ),
      Flag.withDefault(false),
    ),
    goals: Flag.Boolean("goals").pipe(
      Flag.withDescription(
        "Measure the figures for which the project has goals, and show which goals are reached. Takes four minutes, or longer with more --seconds",
      ),
      Flag.withDefault(false),
    ),
    kills: wholeNumber("kills", 0, 10_000).pipe(
      Flag.withDescription(
        "With --networked: also kill the leader this many times, and measure the time until the next acknowledged write",
      ),
      Flag.withDefault(0),
    ),
    json,
  },
  Effect.fnUntraced(
    function* ({ json: asJson, data, commands, networked: isNetworked, etcd: isEtcd, operation, senders, ...flags }) {
      const print = <Report>(report: Report, show: (report: Report) => string) =>
        Console.log(asJson ? JSON.stringify(report) : show(report));
      if (flags.goals) {
        const { protocol, nodes, quorums, recovery, reads, clients, payloadBytes, keys } = flags;
        const chosen = [nodes, quorums, recovery, reads, clients, payloadBytes, keys, senders, commands];
        const isOther = isNetworked || isEtcd || flags.kills > 0 || protocol !== "multi" || operation !== "put";
        if (isOther || !isUsual(flags) || chosen.some((each) => Option.isSome<unknown>(each))) {
          return yield* refuse("--goals always measures the same loads: use it only with --seconds, --data and --json");
        }
        const { measureGoals, showGoals } = yield* Effect.promise(() => import("./goals/measure-goals.ts"));
        const report = measureGoals({ seconds: flags.seconds, data: Option.getOrUndefined(data) });
        return yield* Effect.flatMap(report, (measured) => print(measured, showGoals));
      }
      const { usualNodes, service, runsMachines } = yield* loaded(flags.protocol);
      if (service !== "store" && (operation !== "put" || Option.isSome(flags.keys))) {
        return yield* refuse(
          `${flags.protocol} has no key-value store, which --operation and --keys need; use a protocol such as multi`,
        );
      }
      const hasAccounts = operation === "command" || operation === "table";
      if ((hasAccounts || operation === "workflow") && !runsMachines)
        return yield* refuse(
          `${flags.protocol} runs no machines, which --operation ${operation} needs; use multi or cheap`,
        );
      const isApart = isNetworked || isEtcd;
      if (isApart && (flags.protocol !== "multi" || Option.getOrElse(flags.nodes, () => 3) !== 3)) {
        const flag = isEtcd ? "--etcd" : "--networked";
        return yield* refuse(`${flag} always measures three nodes of multi: leave out --protocol and --nodes`);
      }
      const isTransfer = hasAccounts && !isApart;
      const warnings = ignoredFlags({
        etcd: isEtcd,
        networked: isNetworked,
        commands: Option.isSome(commands),
        "operation command": isTransfer && operation === "command",
        "operation table": isTransfer && operation === "table",
        "operation workflow": operation === "workflow",
        operation: operation !== "put",
        quorums: Option.isSome(flags.quorums),
        recovery: Option.isSome(flags.recovery),
        reads: Option.isSome(flags.reads),
        placement: flags.placement !== usualPlacement(),
        paths: flags.paths !== "memory",
        signatures: flags.signatures !== "pool",
        volatile: flags.volatile,
        clients: Option.isSome(flags.clients),
        payload: Option.isSome(flags.payloadBytes),
        keys: Option.isSome(flags.keys),
        kills: flags.kills > 0,
      });
      for (const warning of warnings) yield* Console.error(warning);
      const payloadBytes = Option.getOrElse(isTransfer ? Option.none() : flags.payloadBytes, () =>
        isApart ? 100 : 16,
      );
      // With more clients, a tenth of the commands would already be under way when its time begins.
      const maxClients = Option.match(commands, { onNone: () => Infinity, onSome: (count) => Math.ceil(count / 10) });
      if (Option.exists(flags.clients, (count) => count > maxClients))
        yield* Console.error(`warning: with more than ${maxClients} clients, the rates of the tenths are wrong`);
      const cluster = {
        ...flags,
        nodes: Option.getOrElse(flags.nodes, () => usualNodes),
        clients: Option.getOrElse(flags.clients, () => Math.min(maxClients, defaultClients(service, payloadBytes))),
        payloadBytes,
        quorums: Option.getOrUndefined(flags.quorums),
        recovery: Option.getOrUndefined(flags.recovery),
        reads: Option.getOrUndefined(flags.reads),
        keys: Option.getOrUndefined(flags.keys),
        data: Option.getOrUndefined(data),
      };
      const isStream = operation === "send" && Option.isNone(flags.clients) && Option.isNone(commands);
      if (operation === "send" && isNetworked) return yield* refuse("--operation send cannot be used with --networked");
      if (operation === "send" && Option.isSome(flags.keys))
        return yield* refuse("--keys cannot be used with --operation send, because plain messages have no keys");
      if (Option.isSome(senders) && (operation !== "send" || Option.isSome(commands))) {
        return yield* refuse("--senders: only with --operation send, and without --commands");
      }
      const sending = Option.getOrElse(senders, () => cluster.nodes);
      if (sending > cluster.nodes) {
        return yield* refuse(`--senders ${sending}: there are only ${cluster.nodes} members`);
      }
      if (isStream) {
        yield* checkStream(cluster);
        const { benchStream, showStream } = yield* Effect.promise(() => import("./stream/bench.ts"));
        return yield* Effect.flatMap(benchStream({ ...cluster, senders: sending }), (report) =>
          print(report, showStream),
        );
      }
      if (operation !== "send" && cluster.payloadBytes > limits.storedBytes) {
        return yield* refuse(
          `--payload ${cluster.payloadBytes}: the benchmark stores values of at most ${limits.storedBytes} bytes`,
        );
      }
      const settings = { ...cluster, operation, senders: sending };
      if (isEtcd) {
        const { compareWithEtcd, showEtcd } = yield* Effect.promise(() => import("./etcd/compare.ts"));
        const clientCounts = Option.match(flags.clients, { onNone: () => [1, 64, 256], onSome: (count) => [count] });
        const report = yield* compareWithEtcd({ ...settings, clientCounts });
        yield* print(report, showEtcd);
        if (report.failures.length === 0) return;
        return yield* refuse(`--etcd: ${report.failures.length} of the loads failed; the report gives the reasons`);
      }
      if (isNetworked) {
        const { networked, showNetworked } = yield* Effect.promise(() => import("./networked/networked.ts"));
        return yield* Effect.flatMap(networked(settings), (report) => print(report, showNetworked));
      }
      yield* Option.match(commands, {
        onNone: () => Effect.flatMap(bench(settings), (report) => print(report, showBench)),
        onSome: (count) => Effect.flatMap(soak(settings, count, progress()), (report) => print(report, showSoak)),
      });
    },
    Effect.scoped,
    failWith,
  ),
).pipe(
  Command.withDescription("Measure a cluster under load, and the same work without a protocol for comparison"),
  Command.withShortDescription("measures the speed of a cluster"),
);

const refuse = (message: string) => Effect.fail(new ProgramError({ message }));

/** Checks the options for plain messages, if as many are under way as the members accept. */
function checkStream({ payloadBytes }: Pick<StreamSettings, "payloadBytes">): Effect.Effect<void, ProgramError> {
  if (payloadBytes < 8) {
    return refuse(
      `--payload ${payloadBytes}: a message contains the time at which it was sent, which takes 8 bytes; this is not needed with --clients ${usualClients.store}`,
    );
  }
  return Effect.void;
}
