/**
 * Peers with the real role and the real machine that gives out node numbers. A model replaces their nodes: a cluster's
 * log chooses at once if a majority of its members runs and is reached, and otherwise not at all. Nothing here has a
 * clock. The simulator and the exploration decide in which order things happen.
 */
import { peerNames } from "@synod/node-state/internal";
import { PeerRole, type Founder, type PeerStep, type Round } from "@synod/protocol/internal";
import type { Report } from "../base/violation.ts";
import { checkFounding, checkNewDisk, checkRemoval, isProgressDue, unsettled } from "./checkers.ts";
import { clusterIn, clusterOf, keptDisk, nameOf, runningDisk } from "./machine.ts";
import type { Answer, Disk, Folder, Machine, Process } from "./machine.ts";
import { firstMembers, hasMajority, membersAfter, type Members, type ModelLog } from "./model-log.ts";

/** All are real, unless an exhibit of the museum replaces one. */
export interface PeerParts {
  step(role: PeerRole, round: Round): PeerStep;
  readonly claim: typeof peerNames.commands.claim;
}

const realParts: PeerParts = { step: (role, round) => role.step(round), claim: peerNames.commands.claim };

export interface PeerSurroundings {
  readonly replaced: Partial<PeerParts>;
  readonly report: Report;
  /** Whether two machines can talk to each other now. */
  readonly reaches: (one: number, other: number) => boolean;
}

export class PeerWorld {
  machines: readonly Machine[];
  /** The clusters of which some folder has data. */
  logs: Readonly<Record<string, ModelLog>> = {};
  readonly #surroundings: PeerSurroundings;

  /** All machines are down, and have empty folders. */
  constructor(count: number, surroundings: PeerSurroundings) {
    this.#surroundings = surroundings;
    this.machines = Array.from({ length: count }, (_, index) => {
      return { name: nameOf(index + 1), list: [], records: 0, folder: { record: { token: `${index + 1}.0` } } };
    });
  }

  /** An independent world in the same state. */
  fork(): PeerWorld {
    return Object.assign(new PeerWorld(0, this.#surroundings), { machines: this.machines, logs: this.logs });
  }

  get numbers(): readonly number[] {
    return this.machines.map((_, index) => index + 1);
  }

  at(number: number): Machine {
    const machine = this.machines[number - 1];
    if (machine === undefined) throw new RangeError(`there is no machine ${number}`);
    return machine;
  }

  /** Starts a process, in place of one that runs. */
  start(number: number, settings: Partial<Pick<Machine, "name" | "list">> = {}): void {
    this.#update(number, { ...settings, process: { memory: {}, node: "stopped" } });
  }

  stop(number: number): void {
    this.#update(number, { process: undefined });
  }

  wipe(number: number): void {
    this.#replaceFolder(number, { record: { token: this.#newToken(number) } });
  }

  damageRecord(number: number): void {
    const { disk } = this.at(number).folder;
    this.#replaceFolder(number, { record: { token: this.#newToken(number), hasOldData: disk !== undefined }, disk });
  }

  damageDisk(number: number): void {
    const { folder } = this.at(number);
    this.#replaceFolder(number, { ...folder, disk: folder.disk && { ...folder.disk, condition: "damaged" } });
  }

  takeCopy(number: number): void {
    this.#update(number, { copy: this.at(number).folder });
  }

  /** Replaces the folder by its copy, if there is one, and so uses it up. */
  putBack(number: number): void {
    const { copy } = this.at(number);
    if (copy === undefined) return;
    this.#update(number, { copy: undefined });
    for (const [cluster, { witnesses }] of Object.entries(this.logs)) {
      const left = Object.entries(witnesses).map(([node, all]) => [node, all.filter((each) => each !== number)]);
      this.#record(cluster, { witnesses: Object.fromEntries(left) });
    }
    const { record, disk } = copy;
    const hasTakenPart = disk?.condition === "whole" && this.#log(disk.cluster).witnesses[disk.node] !== undefined;
    this.#replaceFolder(number, {
      record,
      disk: hasTakenPart ? { ...disk, condition: "outdated" } : disk,
      isCopy: true,
    });
  }

  /** Undefined while the machine is down. */
  answerOf(number: number): Answer | undefined {
    const machine = this.at(number);
    const { name, list, folder, process } = machine;
    if (process === undefined) return undefined;
    const { listed = [], proposal } = process.memory;
    const trueList = list.map((each) => this.at(each).name);
    return { ...folder.record, name, size: list.length, listed, proposal, view: this.#viewOf(machine), trueList };
  }

  /** No leader talks to a node that was removed. */
  #viewOf(machine: Machine): Answer["view"] {
    const disk = runningDisk(machine);
    if (disk === undefined) return undefined;
    const { members, highest } = this.#log(disk.cluster).members;
    return disk.node <= highest && !members.includes(disk.node) ? { ...disk.view, lacksLeader: true } : disk.view;
  }

  /** Ends a round: starts the recorded node if it does not run yet, and lets the role decide. */
  decide(number: number, answers: readonly Answer[], silent: readonly string[], nowMs: number): PeerStep {
    const { record, disk } = this.at(number).folder;
    if (record.node !== undefined && this.#process(number).node === "stopped")
      this.#updateProcess(number, { node: disk?.condition === "damaged" ? "lost" : "running" });
    const { memory, node } = this.#process(number);
    const own = this.answerOf(number);
    if (own === undefined) throw new RangeError(`machine ${number} is down`);
    const log = disk && this.#log(disk.cluster);
    const isJoining = disk !== undefined && own.view?.members.includes(disk.node) === false;
    const names = isJoining && this.#quorum(number, disk.cluster) ? log?.claims.byNode : undefined;
    const role = Object.assign(new PeerRole({ mayFound: true }), memory);
    const step = this.#parts.step(role, { own, answers, silent, isLost: node === "lost", names, nowMs });
    this.#updateProcess(number, { memory: { ...role }, node: step.kind === "retire" ? "lost" : node });
    if (step.kind === "change" && log !== undefined)
      checkRemoval(log, own, answers, step.remove, this.#surroundings.report);
    return step;
  }

  /** Takes a number from the log; undefined if the log cannot choose. */
  claim(number: number, { founders, view }: Extract<PeerStep, { kind: "claim" }>): number | undefined {
    const cluster = clusterOf(founders);
    const quorum = this.#quorum(number, cluster);
    if (quorum === undefined) return undefined;
    const before = this.#log(cluster).claims;
    const claims = { ...before, byNode: new Map(before.byNode) };
    const node = this.#parts.claim(claims, { cluster, name: this.at(number).name, ...view });
    this.#record(cluster, { claims });
    this.#connect(quorum);
    return node;
  }

  /** Creates the folder of a node, records it, and starts it. */
  newNode(number: number, founders: readonly Founder[], node: number): void {
    const { report } = this.#surroundings;
    const machine = this.at(number);
    const cluster = clusterOf(founders);
    const members = firstMembers(founders.length);
    if (this.logs[cluster] === undefined) {
      checkFounding(machine, this.#all(machine.list), founders, report);
      this.logs = { ...this.logs, [cluster]: { members, claims: peerNames.initial(), owners: {}, witnesses: {} } };
    }
    const log = this.#log(cluster);
    checkNewDisk(log, machine, node, node <= founders.length, report);
    this.#record(cluster, { owners: { ...log.owners, [node]: machine.name } });
    const condition = log.witnesses[node]?.length ? "outdated" : "whole";
    const disk: Disk = { cluster, node, view: { ...members, met: [] }, condition };
    this.#update(number, { folder: { record: { token: machine.folder.record.token, founders, node }, disk } });
    this.#updateProcess(number, { node: "running" });
  }

  /** As in `multi`, the joining node and majorities of the old and the new members must run. Returns whether they do. */
  change(number: number, cluster: string, add: number, remove: number): boolean {
    const members = this.#quorum(number, cluster) && membersAfter(this.#log(cluster).members, add, remove);
    if (members === undefined) return false;
    const before = this.#reached(number, cluster, this.#log(cluster).members);
    const after = this.#reached(number, cluster, members);
    const nodes = this.#nodesOf(after);
    if (!hasMajority(members, nodes) || (add !== 0 && !nodes.includes(add))) return false;
    this.#record(cluster, { members });
    for (const each of after) this.#learn(each, members);
    this.#connect([...new Set([...before, ...after])]);
    return true;
  }

  /** The nodes of two machines meet, if they can. A member that is behind learns the members, or that it was removed. */
  meet(one: number, other: number): void {
    const first = runningDisk(this.at(one));
    const second = runningDisk(this.at(other));
    if (!first || first.cluster !== second?.cluster || first.node === second.node) return;
    if (!this.#surroundings.reaches(one, other)) return;
    if (first.condition !== second.condition)
      return this.#updateProcess(first.condition === "outdated" ? one : other, { node: "lost" });
    if (first.condition === "outdated") return;
    this.#hear(one, first, second);
    this.#hear(other, second, first);
  }

  isProgressDue(list: readonly number[]): boolean {
    return isProgressDue(this.#all(list), this.logs);
  }

  unsettled(list: readonly number[]): string | undefined {
    return unsettled(this.#all(list), this.logs);
  }

  get #parts(): PeerParts {
    return { ...realParts, ...this.#surroundings.replaced };
  }

  #hear(number: number, { cluster, node, view }: Disk, other: Disk): void {
    const { witnesses } = this.#log(cluster);
    if (witnesses[other.node]?.includes(number) !== true) {
      this.#record(cluster, { witnesses: { ...witnesses, [other.node]: added(witnesses[other.node] ?? [], number) } });
      this.#learn(number, { met: added(view.met, other.node) });
    }
    const { membership, members, highest } = other.view;
    if (membership <= view.membership) return;
    if (members.includes(node)) this.#learn(number, { membership, members, highest });
    else if (view.members.includes(node)) this.#updateProcess(number, { node: "lost" });
  }

  #learn(number: number, news: Partial<Disk["view"]>): void {
    const { folder } = this.at(number);
    const disk = folder.disk && { ...folder.disk, view: { ...folder.disk.view, ...news } };
    this.#update(number, { folder: { ...folder, disk } });
  }

  #connect(numbers: readonly number[]): void {
    for (const one of numbers) for (const other of numbers) if (one < other) this.meet(one, other);
  }

  /** The machines that choose for a request from this one; undefined if they are too few. */
  #quorum(number: number, cluster: string): readonly number[] | undefined {
    const members = this.logs[cluster]?.members;
    if (members === undefined) return undefined;
    const reached = this.#reached(number, cluster, members);
    return hasMajority(members, this.#nodesOf(reached)) ? reached : undefined;
  }

  #reached(number: number, cluster: string, { members }: Members): readonly number[] {
    return this.numbers.filter((each) => {
      const disk = runningDisk(this.at(each));
      const votes = disk?.cluster === cluster && disk.condition === "whole" && members.includes(disk.node);
      return votes && this.#surroundings.reaches(number, each);
    });
  }

  #nodesOf(numbers: readonly number[]): readonly (number | undefined)[] {
    return this.#all(numbers).map((machine) => keptDisk(machine)?.node);
  }

  /** Stops the process. A cluster ends with its last folder, and copies of it are not put back afterwards. */
  #replaceFolder(number: number, folder: Folder): void {
    this.#update(number, { folder, process: undefined });
    const left = new Set(this.machines.map((machine) => clusterIn(machine.folder)));
    this.logs = Object.fromEntries(Object.entries(this.logs).filter(([cluster]) => left.has(cluster)));
    for (const each of this.numbers) {
      const cluster = this.at(each).copy?.disk?.cluster;
      if (cluster !== undefined && !left.has(cluster)) this.#update(each, { copy: undefined });
    }
  }

  #newToken(number: number): string {
    const records = this.at(number).records + 1;
    this.#update(number, { records });
    return `${number}.${records}`;
  }

  #all(numbers: readonly number[]): readonly Machine[] {
    return numbers.map((number) => this.at(number));
  }

  #process(number: number): Process {
    const { process } = this.at(number);
    if (process === undefined) throw new RangeError(`machine ${number} is down`);
    return process;
  }

  #log(cluster: string): ModelLog {
    const log = this.logs[cluster];
    if (log === undefined) throw new RangeError(`there is no cluster ${cluster}`);
    return log;
  }

  #update(number: number, change: Partial<Machine>): void {
    this.machines = this.machines.with(number - 1, { ...this.at(number), ...change });
  }

  #updateProcess(number: number, change: Partial<Process>): void {
    this.#update(number, { process: { ...this.#process(number), ...change } });
  }

  #record(cluster: string, change: Partial<ModelLog>): void {
    this.logs = { ...this.logs, [cluster]: { ...this.#log(cluster), ...change } };
  }
}

function added(numbers: readonly number[], number: number): readonly number[] {
  return [...new Set([...numbers, number])].toSorted((one, other) => one - other);
}
