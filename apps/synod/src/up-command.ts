/** The flags of `synod up`, and their checks. */
import * as Effect from "effect/Effect";
import * as Option from "effect/Option";
import * as Command from "effect/cli/Command";
import * as Flag from "effect/cli/Flag";
import { folder, loaded, nodes, placement, protocol, signatures, volatile } from "@synod/cli/cluster-flags";
import { quorums, reads, recovery, replies, wholeNumber } from "@synod/cli/command-line";
import { electionTimeouts } from "@synod/protocol/internal";
import { etcd, etcdHistory } from "./etcd/flag.ts";
import { failCluster } from "@synod/cli/failure";
import { up } from "./up.ts";

export const upCommand = Command.make(
  "up",
  {
    protocol,
    nodes,
    quorums,
    recovery,
    reads,
    electionTimeoutMs: wholeNumber("election-timeout-ms", electionTimeouts.minMs, electionTimeouts.maxMs).pipe(
      Flag.withDescription("Replace a leader that is silent for this many milliseconds. Default: 200"),
      Flag.optional,
    ),
    placement,
    signatures,
    volatile,
    data: folder.pipe(
      Flag.withDescription("The data folder, created if it does not exist. Default: synod-data"),
      Flag.withDefault("synod-data"),
    ),
    quotaBytes: wholeNumber("quota-bytes", 1024 ** 2, 8 * 1024 ** 3).pipe(
      Flag.withDescription("Limit for the size of the store in bytes. Default: 2 GiB, or less if memory is short"),
      Flag.optional,
    ),
    etcd,
    etcdHistory,
    ...replies,
  },
  Effect.fnUntraced(
    function* (settings) {
      const { usualNodes } = yield* loaded(settings.protocol);
      yield* up({
        ...settings,
        nodes: Option.getOrElse(settings.nodes, () => usualNodes),
        quorums: Option.getOrUndefined(settings.quorums),
        recovery: Option.getOrUndefined(settings.recovery),
        reads: Option.getOrUndefined(settings.reads),
        electionTimeoutMs: Option.getOrUndefined(settings.electionTimeoutMs),
        quotaBytes: Option.getOrUndefined(settings.quotaBytes),
        etcd: Option.getOrUndefined(settings.etcd),
      });
    },
    Effect.scoped,
    failCluster,
  ),
).pipe(
  Command.withDescription(
    "Run a cluster in this process and read commands. At a terminal there is a prompt; from a pipe, each command gets one line as its reply",
  ),
  Command.withShortDescription("runs a cluster in this process, and reads commands"),
  Command.withExamples([
    { command: "synod up", description: "Three nodes, durable in synod-data, and a prompt; help lists the commands" },
    { command: "printf 'put k v\\nget k\\n' | synod up --data D", description: "Prints OK and v" },
  ]),
);
