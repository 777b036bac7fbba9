/** Calls the records of a cluster, such as the names of its peers. They share one session, which sends nothing else. */
import type { CallOptions, QueryOptions } from "@synod/calls/internal";
import { encodeRecordCommand, encodeRecordQuery } from "@synod/node-state/internal";
import type { RecordCall, RecordDefinition } from "@synod/node-state/internal";
import { readValue as readPlainData } from "@synod/values/internal";
import type { MachineClient } from "../session/machine-client.ts";
import type { RemoteCluster } from "./connect.ts";

type Calls<Functions, Options> = {
  readonly [Name in keyof Functions]: Functions[Name] extends (...parameters: infer Given) => infer Answer
    ? (input: Given[1], options?: Options) => Promise<Answer>
    : never;
};

/** A function for each command and query. They reject with a ClientError. */
export type RecordClient<Definition extends RecordDefinition> = Calls<Definition["commands"], CallOptions> &
  Calls<Definition["queries"], QueryOptions>;

const codec = {
  encodeCommand: encodeRecordCommand,
  encodeQuery: encodeRecordQuery,
  readReply: readPlainData,
  readAnswer: readPlainData,
};

const sessions = new WeakMap<object, MachineClient<RecordCall, unknown, RecordCall, unknown>>();

/** The client closes with the cluster. */
export function recordOf<Definition extends RecordDefinition>(
  cluster: Pick<RemoteCluster, "machineClient">,
  { name: record, commands, queries }: Definition,
): RecordClient<Definition> {
  const session = sessions.get(cluster) ?? cluster.machineClient(codec);
  sessions.set(cluster, session);
  const calls = (functions: object, method: "command" | "query") =>
    Object.keys(functions).map((name) => [
      name,
      (input: unknown, options?: QueryOptions) => session[method]({ record, name, input }, options),
    ]);
  return Object.fromEntries([...calls(commands, "command"), ...calls(queries, "query")]);
}
