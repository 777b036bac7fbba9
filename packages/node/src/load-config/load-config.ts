/**
 * Loads the settings of a node from its file, the environment and flags. A node, a peer and the commands for their folders
 * and backups each take a part of them. All are checked together, so that the operator can correct all faults at once.
 */
import type { ConfigurationError } from "@synod/calls/internal";
import * as Effect from "effect/Effect";
import * as Struct from "effect/Struct";
import { pathToFileURL } from "node:url";
import { backupConfigOf, backupConflicts } from "./backup-settings.ts";
import { conflictsOf, keyConflicts, peerConflicts, type Draft } from "./conflicts.ts";
import { check, failWithAll, showConflicts, type Conflict } from "../config/faults.ts";
import type { NodeConfig, PeerConfig } from "../config/node-config.ts";
import { nodeFields, peerFields, type NodeSettings } from "./node-schema.ts";
import type { Path, Settings } from "../config/settings.ts";
import { nothingGiven, plainFaults, readSources, secretIn, type Read, type Sources } from "../config/sources.ts";
import { nodeVariables, type NodeFlag } from "../config/variables.ts";

/** If the configuration is invalid, this fails with one error that has a line for each fault. */
type Loaded<Config> = Effect.Effect<Config, ConfigurationError>;

/** The configuration of a peer if it has `peers`, and otherwise that of a node from `synod init`. */
export function loadConfig(sources: Sources<NodeFlag>): Loaded<NodeConfig | PeerConfig> {
  return Effect.flatMap(readAll(sources), (read): Loaded<NodeConfig | PeerConfig> =>
    ("peers" in read.settings.all ? peerOf : nodeOf)(read, secretIn(sources)),
  );
}

/** If the configuration is invalid, fails with one error that has a line for each fault. */
export function loadNodeConfig(sources: Sources<NodeFlag>): Effect.Effect<NodeConfig, ConfigurationError> {
  return Effect.flatMap(readAll(sources), (read) => nodeOf(read, secretIn(sources)));
}

/** Like `loadNodeConfig`, for programs without Effect. Rejects with a ConfigurationError that has a line for each fault. */
export function loadNodeConfigPromise(sources: Sources<NodeFlag>): Promise<NodeConfig> {
  return Effect.runPromise(loadNodeConfig(sources));
}

/** @param secret in place of a file with it */
export function loadPeerConfig(sources: Sources<NodeFlag>, secret = secretIn(sources)): Loaded<PeerConfig> {
  return Effect.flatMap(readAll(sources), (read) => peerOf(read, secret));
}

const backupFields = Struct.pick(nodeFields, ["backup", "machines", "machine"]);

/** The variables that a command needs to read a continuous backup. */
export const readingVariables = nodeVariables.filter(
  ({ path, value }) => path[0] in backupFields && value !== "NUMBER",
);

/** The backup and the code that replays it. The other settings are ignored. @param data the folder of a node that writes it */
export const loadBackupConfig = Effect.fnUntraced(function* (sources: Sources<NodeFlag>, data?: string) {
  const read = yield* readAll(sources);
  const { settings } = read;
  const all = Object.fromEntries(Object.entries(settings.all).filter(([name]) => name in backupFields));
  const { sound, faults } = check(backupFields, { all, originOf: (path) => settings.originOf(path) });
  const { backup, machines, machine } = draftOf(sound, settings);
  const missing =
    "name the backup with --backup FOLDER or s3://BUCKET/PREFIX, or the configuration of a node with --config";
  yield* refuse(read, "backup" in all ? faults : [missing, ...faults], backup ? backupConflicts(backup, data) : []);
  return backup === undefined ? yield* incomplete : { backup, machines, machine };
});

const nodeOf = Effect.fnUntraced(function* (
  read: Read,
  secret: string | undefined,
): Effect.fn.Return<NodeConfig, ConfigurationError> {
  const { settings } = read;
  if (read.isEmpty) yield* failWithAll([nothingGiven("synod-nodes/node1/node.yaml"), ...read.misspelt]);
  if ("endpoints" in settings.all) {
    const { where } = settings.originOf(["endpoints"]);
    yield* failWithAll([`${where}: this is the configuration of a client; the one for nodes is node.yaml`]);
  }
  yield* failWithAll(plainFaults(settings, secret));
  const { sound, faults } = check(nodeFields, settings);
  const draft = draftOf(sound, settings);
  const { cluster, node, nodes, joining, protocol, data, tls, listen, advertise, observe, clients } = draft;
  yield* refuse(read, faults, yield* conflictsOf(draft));
  if (!cluster || !node || !nodes || joining === undefined || !protocol || !data) return yield* incomplete;
  if (!tls || !listen || !advertise || !observe || !clients) return yield* incomplete;
  return { ...draft, cluster, node, nodes, joining, protocol, data, tls, listen, advertise, observe, clients };
});

const peerOf = Effect.fnUntraced(function* (
  read: Read,
  secret: string | undefined,
): Effect.fn.Return<PeerConfig, ConfigurationError> {
  const { settings } = read;
  yield* failWithAll(plainFaults(settings, secret));
  const { sound, faults } = check(peerFields, settings);
  const { peers, name, size, aliases, secretFile, tls: files, protocol: _, ...shared } = sound;
  const draft = draftOf({ ...shared, ...(files && { tls: files }) }, settings);
  const file = secretFile && settings.fileOf(["secretFile"], secretFile);
  const tls = file ? { secretFile: file } : (draft.tls ?? (secret === undefined ? undefined : { secret }));
  yield* refuse(read, faults, [
    ...(yield* conflictsOf({ ...draft, tls: tls === "plain" ? tls : undefined })),
    ...peerConflicts(peers, size),
    ...(faults.length > 0 && tls === undefined ? [] : keyConflicts(tls, file !== undefined && files !== undefined)),
  ]);
  const { data, listen, observe, clients } = draft;
  if (!peers || !tls || !data || !listen || !observe || !clients) return yield* incomplete;
  return { ...draft, peers, name, size, aliases, tls, data, listen, observe, clients, protocol: "multi" };
});

const readAll = Effect.fnUntraced(function* (sources: Sources<NodeFlag>) {
  const read = readSources(sources, nodeVariables);
  if (read.unread.length > 0) yield* failWithAll([...read.unread, ...read.misspelt]);
  return read;
});

function refuse({ settings, misspelt }: Read, faults: readonly string[], conflicts: Iterable<Conflict>): Loaded<void> {
  return failWithAll([...misspelt, ...faults, ...showConflicts(settings, conflicts)]);
}

const incomplete = Effect.die(new Error("the configuration is incomplete, but no fault was reported"));

/** The configuration with absolute paths, and with defaults that follow from other settings. */
export function draftOf(sound: Partial<NodeSettings>, settings: Settings): Draft {
  const { node, nodes, listen, clients } = sound;
  const { data, tls, etcdTls, machines, machine, advertise = nodes?.[node ?? 0] } = sound;
  const { observe = listen && { host: "127.0.0.1", port: listen.port === 0 ? 0 : listen.port + 1 } } = sound;
  const urlOf = (path: Path, file: string): string => pathToFileURL(settings.fileOf(path, file)).href;
  return {
    ...sound,
    advertise,
    observe,
    data: data && settings.fileOf(["data"], data),
    backup: sound.backup && backupConfigOf(sound.backup, settings),
    machines: machines?.map((file) => urlOf(["machines"], file)),
    machine: machine && { url: urlOf(["machine", "module"], machine.module), factory: machine.factory },
    tls: typeof tls === "object" ? settings.filesOf("tls", tls) : tls,
    etcdTls: typeof etcdTls === "object" ? settings.filesOf("etcdTls", etcdTls) : etcdTls,
    clients: { tokens: clients?.tokens ?? [] },
  };
}
