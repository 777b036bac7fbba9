/**
 * Scenarios of Multi-Paxos where nothing fails: the steady state, and the choices of how nodes are set up.
 */
import { flexible } from "@synod/protocol";
import * as multi from "@synod/protocol/multi";
import type { Delay } from "../stage.ts";
import type { Scenario } from "../trace/trace.ts";
import { learner } from "./casts/addresses.ts";
import { collapsed } from "./casts/learned.ts";
import { MultiPlay, multiScenario, traceOf } from "./casts/multi.ts";

/** Long enough for a request to be answered and everyone to know, short of the next heartbeat. */
const oneRequest = 9;

/** The votes of these are slow. */
const slowVotes =
  (units: number): Delay<multi.Message> =>
  (_from, _to, { kind }) =>
    kind === "Accepted" || kind === "AcceptedValue" ? units : 1;

/** Smaller than in production, so that the diagram can be read. */
const windowSlots = 4;

export const steadyScenarios: readonly Scenario[] = [
  {
    protocol: "multi",
    name: "first-leader",
    title: "There is no leader yet: node 1 becomes the leader, with one Prepare for all future slots",
    run() {
      const play = new MultiPlay();
      play.stage.run(9);
      return traceOf("first-leader", play, "Node 1 leads in ballot 1, and needs no further Prepare while it leads.");
    },
  },
  multiScenario(
    "steady-state",
    "Three requests, one after the other: none needs phase 1",
    () => ({}),
    (play) => {
      play.request(1, "A");
      play.stage.at(6, () => play.request(1, "B"));
      play.stage.at(12, () => play.request(1, "C"));
      play.stage.run(19);
      return "Each command needs Request, Accept, Accepted and Response. The next Accept contains the new commit point.";
    },
  ),
  multiScenario(
    "collapsed-roles",
    "The roles of a node share a thread: the same code and messages, fewer delays",
    () => ({}),
    (play) => {
      play.stage.slow(collapsed);
      play.request(1, "A");
      play.stage.run(oneRequest);
      return "Messages between the roles of a node take no time.";
    },
  ),
  multiScenario(
    "learning-every",
    "Each acceptor sends its votes to every learner, so all learners know the value at once",
    () => ({ learning: "every" }),
    (play) => {
      play.request(1, "A");
      play.stage.run(oneRequest);
      return "The acceptors send nine votes to the learners, and no learner has to wait for the commit point.";
    },
  ),
  multiScenario(
    "flexible-quorum",
    "Five nodes, four for phase 1 and two for phase 2",
    () => ({ nodes: 5, quorums: flexible(5, 4, 2) }),
    (play) => {
      play.crashNodes(3, 4, 5);
      play.request(1, "A");
      play.stage.run(oneRequest);
      return "Three of five nodes are down, and the leader continues with two.";
    },
  ),
  multiScenario(
    "batch",
    "Requests of four clients that arrive together share a slot",
    () => ({ clients: 4 }),
    (play) => {
      for (const number of [1, 2, 3, 4]) play.request(number, `line of client ${number}`);
      play.stage.run(oneRequest);
      return "Four requests, one slot, one round of votes.";
    },
  ),
  multiScenario(
    "two-clients",
    "Two clients send commands at once: the leader puts them into one order",
    () => ({ clients: 2 }),
    (play) => {
      play.request(1, "A");
      play.request(2, "B");
      play.stage.run(oneRequest);
      return "Both commands share a slot. Requests cannot collide, because only the leader proposes.";
    },
  ),
  multiScenario(
    "bounded-window",
    `With a window of ${windowSlots} slots in flight, later requests wait, and then share a slot`,
    // Nothing is sent again, so that the flow can be read.
    () => ({ windowSlots, timing: { retryTicks: 200 } }),
    (play) => {
      const requests = windowSlots + 3;
      play.stage.slow(slowVotes(requests));
      // A request each unit: before the first is chosen the window is full.
      play.stage.at(windowSlots, () => play.stage.slow(() => 1));
      for (let number = 0; number < requests; number++) {
        play.stage.at(number, () => play.request(1, `line ${number + 1}`));
      }
      play.stage.run(2 * requests);
      return `${windowSlots} requests take a slot each, and the ${requests - windowSlots} after them share one.`;
    },
  ),
  multiScenario(
    "read",
    "A linearizable read without a log write: the leader confirms with a quorum that it leads",
    () => ({}),
    (play) => {
      play.request(1, "A");
      play.stage.at(6, () => play.read(1));
      play.stage.run(13);
      return "The answer includes A, and the read needed no Accept.";
    },
  ),
  multiScenario(
    "read-elsewhere",
    "The same read, answered by the learner of another node once it has applied everything that the leader proposed",
    () => ({}),
    (play) => {
      play.request(1, "A");
      play.stage.at(1, () => play.read(1, 1, 3));
      play.stage.run(13);
      return "Learner 3 answers as soon as it has applied A.";
    },
  ),
  multiScenario(
    "read-leased",
    "The same read under a lease: the leader asks no other node",
    () => ({ lease: multi.usualLease }),
    (play) => {
      play.request(1, "A");
      play.stage.at(6, () => play.read(1));
      play.stage.run(oneRequest);
      return "The read takes three delays instead of five, and no message to an acceptor.";
    },
  ),
  multiScenario(
    "slow-learner",
    "A learner that gets its messages late delays no other node",
    () => ({}),
    (play) => {
      play.stage.slow((_from, to) => (to === learner(3) ? 9 : 1));
      play.request(1, "A");
      play.stage.at(4, () => play.request(1, "B"));
      play.stage.run(18);
      return "The client is answered in time; learner 3 learns later.";
    },
  ),
];
