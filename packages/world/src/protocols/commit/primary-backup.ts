/**
 * Simulates primary-backup with a view server, for comparison with the other protocols. If the primary is cut off but
 * still running, it continues beside the new one, and the run reports this.
 */
import { addressOf, majority, noSuchRole, type RoleMachine } from "@synod/protocol/internal";
import * as commit from "@synod/protocol/internal/commit";
import { keyValueModel } from "@synod/linearizability";
import type { Cast, Setting, SimulatedProtocol } from "../../protocol.ts";
import { PrimaryBackupCaller } from "./primary-backup-caller.ts";
import { PrimaryBackupWatcher } from "./primary-backup-watcher.ts";
import { openRoleLog } from "../stores/role-log.ts";
import { commitKeys, commitSeconds, drawTransactions } from "./transaction-cast.ts";

type Message = commit.primaryBackup.Message;
type Entry = commit.primaryBackup.Entry;
type Configuration = commit.primaryBackup.Configuration;
export type PrimaryBackupRole = RoleMachine<Message, Entry, never>;

const { configurationOf, viewServerNode } = commit.primaryBackup;

/** The parts of a run. All are real, unless an exhibit of the museum replaces one. */
export interface PrimaryBackupParts {
  server(configuration: Configuration, node: number): PrimaryBackupRole;
  viewServer(configuration: Configuration): PrimaryBackupRole;
}

const realParts: PrimaryBackupParts = {
  server: (configuration, node) => new commit.primaryBackup.Server(configuration, node),
  viewServer: (configuration) => new commit.primaryBackup.ViewServer(configuration),
};

/** @param replaced parts that replace the real ones */
export function newPrimaryBackupProtocol(
  replaced: Partial<PrimaryBackupParts> = {},
): SimulatedProtocol<Message, Entry, never> {
  const parts = { ...realParts, ...replaced };
  return {
    name: "primary-backup",
    knownFlaw: "a primary that is cut off but still running continues beside the new one",
    layout: commit.primaryBackup.layout,
    asEntry: commit.primaryBackup.asEntry,
    slotOf: commit.slotOf,
    seconds: commitSeconds,
    cast: (setting) => castOf(setting, parts),
  };
}

/**
 * Draws the same nodes, times and clients as for the commit protocols, so that one seed gives all of them the same
 * schedule.
 */
function castOf(
  { randomness, nodes: given, report, reached }: Setting,
  parts: PrimaryBackupParts,
): Cast<Message, Entry, never> {
  const { nodes, segmentBytes, clients } = drawTransactions(randomness, given);
  if (nodes.length < 2)
    throw new RangeError("nodes: primary-backup needs 2 or more, because node 1 has only the view server");
  const configuration = configurationOf(nodes.length);
  const watcher = new PrimaryBackupWatcher(report, reached);
  return {
    nodes,
    rolesOf: (node) => (node === viewServerNode ? ["view-server"] : ["server"]),
    spareNodes: nodes.length - majority(nodes.length).phase1,
    progressTicks: 3000,
    clients,
    segmentBytes,
    model: keyValueModel,
    watcher,
    newRole(role, node) {
      switch (role) {
        case "server":
          return parts.server(configuration, node);
        case "view-server":
          return parts.viewServer(configuration);
        default:
          return noSuchRole(role);
      }
    },
    consumer: () => undefined,
    openLog: (life) => openRoleLog(life),
    newCaller: (surroundings) =>
      new PrimaryBackupCaller({
        surroundings,
        servers: nodes.filter((node) => node !== viewServerNode).map((node) => addressOf("server", node)),
        keys: commitKeys,
      }),
    unsettled: () => undefined,
    finalCheck: () => undefined,
  };
}
