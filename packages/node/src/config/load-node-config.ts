/**
 * The configuration of a node, from its file, the environment and flags. All settings are checked together, so that the
 * operator can correct all faults at once.
 */
import type { ConfigurationError } from "@synod/cluster";
import * as Effect from "effect/Effect";
import { pathToFileURL } from "node:url";
import { backupConfigOf } from "./backup-settings.ts";
import { check, failWithAll, showConflicts } from "./faults.ts";
import { conflictsOf, type Draft } from "./conflicts.ts";
import type { NodeConfig } from "./node-config.ts";
import { nodeFields, type NodeSettings } from "./node-schema.ts";
import type { Path, Settings } from "./settings.ts";
import { nothingGiven, plainFaults, readSources, secretIn, type Sources } from "./sources.ts";
import { nodeVariables, type NodeFlag } from "./variables.ts";

/** If the configuration is invalid, fails with one error that has a line for each fault. */
export const loadNodeConfig = Effect.fnUntraced(function* (
  sources: Sources<NodeFlag>,
): Effect.fn.Return<NodeConfig, ConfigurationError> {
  const { settings, unread, misspelt, isEmpty } = readSources(sources, nodeVariables);
  if (isEmpty) yield* failWithAll([nothingGiven("synod-nodes/node1/node.yaml"), ...misspelt]);
  if (unread.length > 0) yield* failWithAll([...unread, ...misspelt]);
  if ("endpoints" in settings.all) {
    const { where } = settings.originOf(["endpoints"]);
    yield* failWithAll([`${where}: this is the configuration of a client; the one for nodes is node.yaml`]);
  }
  yield* failWithAll(plainFaults(settings, secretIn(sources)));
  const { sound, faults } = check(nodeFields, settings);
  const draft = draftOf(sound, settings);
  yield* failWithAll([...misspelt, ...faults, ...showConflicts(settings, yield* conflictsOf(draft))]);
  const { cluster, node, nodes, joining, protocol, data, tls, listen, advertise, observe, clients } = draft;
  if (!cluster || !node || !nodes || joining === undefined || !protocol || !data) return yield* incomplete;
  if (!tls || !listen || !advertise || !observe || !clients) return yield* incomplete;
  return { ...draft, cluster, node, nodes, joining, protocol, data, tls, listen, advertise, observe, clients };
});

/**
 * Like `loadNodeConfig`, for programs without Effect. Rejects with a ConfigurationError that has a line for each fault.
 */
export function loadNodeConfigPromise(sources: Sources<NodeFlag>): Promise<NodeConfig> {
  return Effect.runPromise(loadNodeConfig(sources));
}

const incomplete = Effect.die(new Error("the configuration is incomplete, but no fault was reported"));

/** The configuration with absolute paths, and with defaults that follow from other settings. */
export function draftOf(sound: Partial<NodeSettings>, settings: Settings): Draft {
  const { node, nodes, listen, clients } = sound;
  const { data, tls, etcdTls, machines, machine, advertise = nodes?.[node ?? 0] } = sound;
  const { observe = listen && { host: "127.0.0.1", port: listen.port === 0 ? 0 : listen.port + 1 } } = sound;
  const absolute = (path: Path, file: string): string => settings.fileOf(path, file);
  const urlOf = (path: Path, file: string): string => pathToFileURL(absolute(path, file)).href;
  return {
    ...sound,
    advertise,
    observe,
    data: data && absolute(["data"], data),
    backup: sound.backup && backupConfigOf(sound.backup, settings),
    machines: machines?.map((file) => urlOf(["machines"], file)),
    machine: machine && { url: urlOf(["machine", "module"], machine.module), factory: machine.factory },
    tls:
      typeof tls !== "object"
        ? tls
        : {
            certificate: absolute(["tls", "certificate"], tls.certificate),
            key: absolute(["tls", "key"], tls.key),
            authority: absolute(["tls", "authority"], tls.authority),
            ...(tls.crl !== undefined && { crl: absolute(["tls", "crl"], tls.crl) }),
          },
    etcdTls:
      typeof etcdTls !== "object"
        ? etcdTls
        : {
            certificate: absolute(["etcdTls", "certificate"], etcdTls.certificate),
            key: absolute(["etcdTls", "key"], etcdTls.key),
            authority: etcdTls.authority && absolute(["etcdTls", "authority"], etcdTls.authority),
            ...(etcdTls.crl !== undefined && { crl: absolute(["etcdTls", "crl"], etcdTls.crl) }),
          },
    clients: { tokens: clients?.tokens ?? [] },
  };
}
