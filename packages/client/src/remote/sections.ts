/** Calls the sections of a cluster, such as the names of its peers. They share one session, which sends nothing else. */
import type { CallOptions, QueryOptions } from "@synod/calls/internal";
import { encodeSectionCommand, encodeSectionQuery } from "@synod/node-state/internal";
import type { SectionCall, Section } from "@synod/node-state/internal";
import { readValue as readPlainData } from "@synod/values/internal";
import type { MachineClient } from "../session/machine-client.ts";
import type { RemoteCluster } from "./connect.ts";

type Calls<Functions, Options> = {
  readonly [Name in keyof Functions]: Functions[Name] extends (...parameters: infer Given) => infer Answer
    ? (input: Given[1], options?: Options) => Promise<Answer>
    : never;
};

/** A function for each command and query. They reject with a ClientError. */
export type SectionClient<Definition extends Section> = Calls<Definition["commands"], CallOptions> &
  Calls<Definition["queries"], QueryOptions>;

const codec = {
  encodeCommand: encodeSectionCommand,
  encodeQuery: encodeSectionQuery,
  readReply: readPlainData,
  readAnswer: readPlainData,
};

const sessions = new WeakMap<object, MachineClient<SectionCall, unknown, SectionCall, unknown>>();

/** The client closes with the cluster. */
export function sectionOf<Definition extends Section>(
  cluster: Pick<RemoteCluster, "machineClient">,
  { name: section, commands, queries }: Definition,
): SectionClient<Definition> {
  const session = sessions.get(cluster) ?? cluster.machineClient(codec);
  sessions.set(cluster, session);
  const calls = (functions: object, method: "command" | "query") =>
    Object.keys(functions).map((name) => [
      name,
      (input: unknown, options?: QueryOptions) => session[method]({ section, name, input }, options),
    ]);
  return Object.fromEntries([...calls(commands, "command"), ...calls(queries, "query")]);
}
