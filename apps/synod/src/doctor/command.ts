/** `synod doctor` tries to commit, asks all nodes for their status, and prints the problems that follow. */
import {
  internalsOf,
  commitNothing,
  NotAnswered,
  Timeout,
  type ConnectOptions,
  type RemoteCluster,
} from "@synod/client/internal";
import { showJson, visible } from "@synod/client/internal/prompt";
import type { NodeStatus } from "@synod/node";
import { errorMessage } from "@synod/storage/internal";
import { certificateFaultOf } from "@synod/transports/internal/network";
import * as Effect from "effect/Effect";
import * as Command from "effect/cli/Command";
import * as Flag from "effect/cli/Flag";
import { X509Certificate } from "node:crypto";
import { setTimeout } from "node:timers/promises";
import { json } from "@synod/cli/command-line";
import { failWith, ProgramError, Refused } from "@synod/cli/failure";
import { print } from "@synod/cli/output";
import { connectWith, place, refuse, settingsOf, type Place } from "../remote/reach.ts";
import { diagnose, type Diagnosis } from "./diagnose.ts";
import { named, problemKinds, type Findings, type Problem, type SeenNode } from "./findings.ts";

async function examine(cluster: RemoteCluster, { tls }: ConnectOptions): Promise<Findings> {
  const [commitFailure, before, store] = await Promise.all([
    commitNothing(cluster).then(() => undefined, errorMessage),
    Promise.all([...cluster.nodes].map(([node, address]) => askNode(cluster, node, address))),
    cluster.machine.startsWith("kv/") ? askStore(cluster) : undefined,
  ]);
  // A node learns of a full disk or a lost leader only through the attempt to commit.
  const nodes = await Promise.all(
    before.map(async (seen) => (seen.status === undefined ? seen : askNode(cluster, seen.node, seen.address))),
  );
  const certificate = tls === "plain" ? undefined : tls.certificate;
  const clientCertificateEndsMs =
    certificate === undefined ? undefined : Date.parse(new X509Certificate(certificate).validTo);
  return { nowMs: Date.now(), nodes, commitFailure, store, clientCertificateEndsMs };
}

/** `connect` waits only briefly for the other nodes once one has answered, and a busy node needs longer. */
const connectingMs = 2000;

async function askNode(cluster: RemoteCluster, node: number, address: string): Promise<SeenNode> {
  for (const untilMs = performance.now() + connectingMs; ; await setTimeout(100)) {
    try {
      const answer = await cluster.ask(node, "status");
      return { node, address, status: Array.isArray(Object(answer).roles) ? (answer as NodeStatus) : undefined };
    } catch (failure) {
      if (!(failure instanceof NotAnswered)) throw failure;
      if (performance.now() < untilMs) continue;
      const isAboutCertificate = certificateFaultOf(failure) !== undefined;
      return { node, address, status: undefined, why: failure.message, isAboutCertificate };
    }
  }
}

/** Without a majority, a replica may still answer with an older state. */
function askStore(cluster: RemoteCluster): Promise<Findings["store"]> {
  const store = internalsOf(cluster.client());
  return store
    .status({ deadlineMs: 3000 })
    .catch(() => store.status({ deadlineMs: 1000, staleMs: Infinity }))
    .catch((failure: unknown) => (failure instanceof Timeout ? "timeout" : errorMessage(failure)));
}

function show({ members, problems }: Diagnosis): string {
  const count = problems.length === 0 ? "no problems" : `${problems.length} problem${problems.length === 1 ? "" : "s"}`;
  return [
    ...problems.flatMap(({ kind, severity, problem, remedy }) => [`${severity} (${kind}): ${problem}`, `  ${remedy}`]),
    `${count} in the cluster of ${named(members)}`,
  ]
    .map(visible)
    .join("\n");
}

interface Asked extends Place {
  readonly ignore: readonly Problem["kind"][];
  readonly json: boolean;
}

const checkCluster = Effect.fnUntraced(function* ({ ignore, json: asJson, ...flags }: Asked) {
  const settings = yield* settingsOf(flags);
  const cluster = yield* Effect.mapError(connectWith(settings), ({ message, cause }) => {
    // The nodes run, and have said what is wrong with the certificate.
    if (certificateFaultOf(cause) !== undefined) return new ProgramError({ message });
    const remedy = "check these addresses, and start the nodes; if all are lost, follow docs/drills.md";
    return new ProgramError({ message: `${message}; ${remedy}` });
  });
  const all = diagnose(yield* Effect.promise(() => examine(cluster, settings)));
  const data = { ...all, problems: all.problems.filter(({ kind }) => !ignore.includes(kind)) };
  yield* print(asJson ? showJson({ answer: { text: "", data } }) : show(data));
  if (data.problems.length > 0) return yield* new Refused();
});

export const doctorCommand = Command.make(
  "doctor",
  {
    ignore: Flag.Literals("ignore", problemKinds).pipe(
      Flag.withMetavar("KIND"),
      Flag.withDescription("Leave out problems of this kind. May be given several times"),
      Flag.atLeast(0),
    ),
    json,
    ...place,
  },
  Effect.fnUntraced(
    function* (asked: Asked) {
      yield* checkCluster(asked).pipe(
        Effect.catchTag("ProgramError", ({ message }) => refuse({ refusal: message }, asked.json)),
      );
    },
    Effect.scoped,
    failWith,
  ),
).pipe(
  Command.withDescription(
    "Check whether a running cluster can commit, and print each problem with its remedy. One node that answers is enough. The exit code is 1 if there is a problem",
  ),
  Command.withShortDescription("checks a running cluster, and prints each problem with its remedy"),
);
