/**
 * The script of a node's consensus thread: proposer, acceptor, log and sockets. It does no work that grows with the store, so nothing
 * that a client asks for delays a heartbeat or a vote. It relays the messages of the state thread.
 */
import type { NoticeEvent, RoleRecovery, WorkerSettings } from "@synod/actors/internal";
import {
  callsToParent,
  loadProtocol,
  NodeClock,
  NodeStarts,
  notifyParent,
  obeyParent,
  RunningRoles,
} from "@synod/actors/internal";
import { addressOf, roleOf, type Address, type NodeRole, type RoleStatus } from "@synod/protocol";
import { homeOf, nodeRoles } from "@synod/protocol/internal";
import { StorageError } from "@synod/storage";
import { MessagePortTransport, newPath } from "@synod/transports/message-port";
import { networkEndpointOf } from "@synod/transports/internal/network";
import Comlink from "comlink";
import { clearInterval, setInterval } from "node:timers";
import { workerData } from "node:worker_threads";
import { NodeLink } from "../network/node-link.ts";
import { Progress } from "../network/progress.ts";
import type { ConsensusControl, ConsensusSettings, MainCalls } from "../thread-calls/calls.ts";
import { StateHandle } from "./state-handle.ts";

const settings: ConsensusSettings = workerData;
const { node, network } = settings;
const protocol = await loadProtocol(settings.protocol);
const main = callsToParent<MainCalls>();
const notice = (message: string, event: NoticeEvent): void => void main.notice(message, event);

const stateEndpoint = addressOf("learner", node);
const ports = new MessagePortTransport();
const [here, there] = newPath();
ports.connect(stateEndpoint, here);
const admitsStrangers = new Int32Array(new SharedArrayBuffer(4));
/** The learner's status, if it has arrived since the last look. */
let learner: RoleStatus | undefined;
let toldKeys = 0;
let looking: NodeJS.Timeout | undefined;

const state: StateHandle = new StateHandle(
  { ...settings, path: there, admitsStrangers },
  {
    notify: (message) => notifyParent(node, message),
    setMembers: (...members) => link.setMembers(...members),
    greet: (facts) => link.greet(facts),
    statuses: () => ({ proposer: thread.statusOf("proposer"), acceptor: thread.statusOf("acceptor") }),
    accept: (port) => link.transport.accept(port),
  },
  {
    view() {
      const revoked = link.revocations.all.slice(toldKeys);
      toldKeys += revoked.length;
      const { connectedNodes: connected, greetings, clientUrls } = link;
      return { facts: greetings.others, connected, clientUrls: clientUrls.all, revoked, start: starts.latest };
    },
    take(view) {
      learner = view.learner;
      link.greetings.own = view.greeting;
      link.revocations.add(view.revoked);
    },
  },
);

const starts = new NodeStarts(network.folder, node);
const link: NodeLink = new NodeLink({
  ...network,
  node,
  protocol: settings.protocol,
  starts,
  clock: new NodeClock(settings.clock),
  host: { send: (from, to, message) => thread.host.send(from, to, message), flush: () => thread.host.flush() },
  proposer: () => thread.statusOf("proposer"),
  endRound: (...round) => state.control.endRound(...round),
  admitsStrangers: () => Atomics.load(admitsStrangers, 0) === 1,
  notice,
  answer: (question) => main.answer(question),
  revoked: (keys) => void main.revoked(keys),
  changed: () => void state.exchange(),
  outdated: (failure) =>
    exclude(
      failure,
      nodeRoles.filter((role) => !protocol.forgetful.includes(role)),
    ),
  differs: (failure) => exclude(failure, nodeRoles),
});

const thread: RunningRoles = new RunningRoles({
  protocol,
  starts,
  // Where commands need no order, all roles ask the machine which of them interfere.
  lacksMachine: network.access.unordered !== true,
  paths: {
    transport: link.transport,
    checksum: true,
    inner: { endpoint: stateEndpoint, transport: ports },
    route: (address) => (isOfState(address) ? stateEndpoint : networkEndpointOf(address)),
    admits: (from, message) => link.admits(from, message),
    leaves: (to, { kind }) => link.countSent(to, kind),
    ...(link.slow && { drops: link.slow.drops }),
    // A vote may wait between threads, but the leader needs it at once from another machine.
    holds: ({ kind }) => kind === "Accept",
  },
  notify: notifyParent,
});

function isOfState(address: Address): boolean {
  return address === stateEndpoint || (roleOf(address) === "client" && homeOf(address) === node);
}

function exclude(failure: StorageError, roles: readonly NodeRole[]): void {
  thread.exclude(failure, roles);
  if (!roles.includes("learner")) return;
  // The state thread may be busy, and must take no further part from now on.
  ports.disconnect(stateEndpoint);
  void state.control.exclude(failure.where, failure.message.slice(failure.where.length + 2));
}

/** If the storage of some roles fails, the others start anyway. */
async function startRoles({ roles, ...rest }: WorkerSettings): Promise<readonly RoleRecovery[]> {
  const outcomes = await Promise.allSettled([
    state.control.start({ ...rest, roles: roles.filter((role) => role === "learner") }),
    thread.start({ ...rest, roles: roles.filter((role) => role !== "learner") }),
  ]);
  const recoveries = outcomes.toReversed().flatMap((each) => (each.status === "fulfilled" ? each.value : []));
  for (const each of outcomes) {
    if (each.status === "fulfilled") continue;
    if (recoveries.length === 0 || Object(each.reason).name !== StorageError.name) throw each.reason;
  }
  return recoveries;
}

function lookEverySecond(): NodeJS.Timeout {
  const progress = new Progress(node, notice);
  return setInterval(() => {
    const proposer = thread.statusOf("proposer");
    progress.look(proposer, learner);
    link.watchReplica(proposer, learner);
    learner = undefined;
    void state.exchange();
  }, 1000);
}

obeyParent<ConsensusControl>({
  async start(roles) {
    const recoveries = await startRoles(roles);
    // A learner of `derecho` may have begun as a new member.
    starts.reload();
    link.revocations.load();
    await state.exchange();
    await link.open();
    thread.pulse.start();
    void state.control.run().then(() => (link.isMigrating = false));
    looking = lookEverySecond();
    return recoveries;
  },
  retry: (of, roles) => thread.retry(of, roles),
  async report() {
    const ofState = await state.report();
    return [...thread.report().map((report) => ({ ...report, network: link.report() })), ...ofState];
  },
  snapshot: (withRows) => state.control.snapshot(withRows),
  async tail(...asked) {
    const applied = await state.control.tail(...asked);
    const leader = Number(thread.statusOf("proposer")["leader"] ?? 0);
    const votedSlot = Number(thread.statusOf("acceptor")["highestSlot"] ?? 0);
    const moved = applied.records === undefined ? [] : [applied.records.bytes.buffer as ArrayBuffer];
    return Comlink.transfer({ ...applied, leader, votedSlot }, moved);
  },
  serveEtcd: (port) => state.control.serveEtcd(Comlink.transfer(port, [port])),
  renew: (tls) => link.transport.renew(tls),
  handOver: () => link.handOver(),
  locate: (addresses) => link.locate(addresses),
  async close() {
    clearInterval(looking);
    thread.close();
    link.close();
    await state.control.close();
  },
});
