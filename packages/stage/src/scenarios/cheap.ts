/** Scenarios of Cheap Paxos: the auxiliaries receive no messages until a main fails. */
import type { Scenario, Trace } from "../trace/trace.ts";
import { collapsed } from "./casts/learned.ts";
import { MultiPlay, traceOf, type MultiSettings } from "./casts/multi.ts";

/** Long enough for a request to be answered and everyone to know. */
const oneRequest = 9;
/** Long enough for a new member to repeat its promise, and for the administrator to receive the answer. */
const oneChange = 25;
/** Two slots after a change was chosen it is in force, so that a drawing has few no-ops. */
const twoMains: MultiSettings = { nodes: 3, auxiliaries: 1, windowSlots: 2 };
const threeMains: MultiSettings = { nodes: 4, auxiliaries: 1, windowSlots: 2 };

/** A scenario that begins when node 1 leads and the client has a session. */
function cheapScenario(
  name: string,
  title: string,
  settings: MultiSettings,
  play: (play: MultiPlay) => string,
): Scenario {
  const run = (): Trace => {
    const cast = new MultiPlay(settings);
    cast.prologue(settings.clients ?? 1);
    return traceOf(name, cast, play(cast), "cheap");
  };
  return { protocol: "cheap", name, title, run };
}

/** Until the members are as many as they are to be, as the leader sees it. */
function awaitMembers(play: MultiPlay, leader: number, members: string): void {
  for (let patience = 400; patience > 0; patience--) {
    play.stage.run(play.stage.now);
    if (play.members(leader) === members) return;
  }
  throw new Error(`the scenario expects the members ${members}, but they are still ${play.members(leader)}`);
}

export const cheapScenarios: readonly Scenario[] = [
  cheapScenario("steady-state", "Two mains and an auxiliary, which receives no message", twoMains, (play) => {
    play.request(1, "A");
    play.stage.at(6, () => play.request(1, "B"));
    play.stage.run(6 + oneRequest);
    return "Two Accepts for each request instead of three: the two mains are a quorum.";
  }),
  cheapScenario("collapsed-roles", "The roles of a node share a thread: fewer delays", twoMains, (play) => {
    play.stage.slow(collapsed);
    play.request(1, "A");
    play.stage.run(oneRequest);
    return "Messages between the roles of a node take no time.";
  }),
  cheapScenario(
    "main-fails",
    "Three mains and an auxiliary: a main fails; the auxiliary helps to finish, and to choose a membership without it",
    threeMains,
    (play) => {
      const { stage } = play;
      play.crashNodes(3);
      play.request(1, "A");
      awaitMembers(play, 1, "1,2,4");
      stage.run(stage.now + oneRequest);
      play.request(1, "B");
      stage.run(stage.now + oneRequest);
      return "Two of three mains answer the Accept. With the auxiliary, three of four nodes have accepted. Then the members become 1, 2 and 4, of which two are a quorum, and the next Accept goes only to the two mains.";
    },
  ),
  cheapScenario(
    "one-main-left",
    "Two mains and an auxiliary: a main fails, and after the change the other one is a quorum by itself",
    twoMains,
    (play) => {
      const { stage } = play;
      play.crashNodes(2);
      play.request(1, "A");
      awaitMembers(play, 1, "1,3");
      stage.run(stage.now + oneRequest);
      play.request(1, "B");
      stage.run(stage.now + oneRequest);
      return "Main 1 has weight two and the auxiliary one, so main 1 continues alone, and the auxiliary is idle again.";
    },
  ),
  cheapScenario(
    "main-returns",
    "The main returns with its disk: it catches up, and becomes a member again under its own number",
    twoMains,
    (play) => {
      const { stage } = play;
      play.crashNodes(2);
      awaitMembers(play, 1, "1,3");
      play.request(1, "A");
      stage.run(stage.now + oneRequest);
      play.raiseCurtain();
      play.restartNodes(2);
      awaitMembers(play, 1, "1,2,3");
      stage.run(stage.now + oneRequest);
      play.request(1, "B");
      stage.run(stage.now + oneRequest);
      return "The absent main still receives heartbeats, so it learns A. Then its vote is needed for B, and that of the auxiliary is not.";
    },
  ),
  cheapScenario(
    "replace-main",
    "The main has lost its disk: a new main with a new number replaces it",
    { ...twoMains, clients: 2, laterNodes: 1 },
    (play) => {
      const { stage } = play;
      play.crashNodes(2);
      awaitMembers(play, 1, "1,3");
      play.request(1, "A");
      stage.run(stage.now + oneRequest);
      play.raiseCurtain();
      play.startNode(4);
      play.reconfigure(2, { add: 4, remove: 2 });
      awaitMembers(play, 1, "1,3,4");
      stage.run(stage.now + oneChange);
      play.request(1, "B");
      stage.run(stage.now + oneRequest);
      return "Main 4 learns A, becomes a member and promises. B needs its vote, and main 2 is no longer needed.";
    },
  ),
  cheapScenario(
    "leader-fails",
    "The main that leads fails: the other one is elected with the auxiliary's promise, and removes it",
    twoMains,
    (play) => {
      const { stage } = play;
      play.request(1, "A");
      stage.run(oneRequest);
      play.crashNodes(1);
      const leader = play.awaitLeader([2]);
      play.request(1, "B", leader);
      awaitMembers(play, leader, "2,3");
      stage.run(stage.now + oneRequest);
      return "The second probe and the Prepare also go to the auxiliary. Main 2 knows A, and B is chosen.";
    },
  ),
  cheapScenario(
    "auxiliary-down",
    "A main fails while the auxiliary is down: nothing can be chosen until one of them returns",
    twoMains,
    (play) => {
      const { stage } = play;
      play.crashNodes(3);
      play.request(1, "A");
      stage.run(oneRequest);
      play.crashNodes(2);
      const ticket = play.request(1, "B");
      stage.run(stage.now + 110);
      play.retry(ticket, 1);
      stage.run(stage.now + 10);
      play.restartNodes(3);
      play.awaitLeader([1]);
      play.retry(ticket, 1);
      awaitMembers(play, 1, "1,3");
      stage.run(stage.now + oneRequest);
      return "A is chosen without the auxiliary, which was not needed. B is chosen once the auxiliary has returned.";
    },
  ),
];
