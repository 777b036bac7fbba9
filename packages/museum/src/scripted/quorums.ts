/** Scripts for quorums that do not meet, and for votes that are counted wrongly. */
import type { Script } from "./script.ts";

export const quorumScripts: readonly Script[] = [
  {
    name: "quorum-off-by-one",
    settings: { nodes: 4 },
    events(run) {
      run.cutOff(1, 2);
      run.write(1, "V", 1);
      run.lead(3);
      run.write(2, "W", 3);
    },
    mistake: { kind: "Learned", from: "proposer 1", text: "Two of four votes count as a majority." },
    harm: "two values are chosen",
    lesson: "The two halves have no acceptor in common, so each has chosen a value of its own.",
  },
  {
    name: "quorums-that-miss",
    settings: { nodes: 5 },
    events(run) {
      run.write(1, "V", 1, { to: [1, 2, 3] });
      run.lead(5, { to: [4, 5] });
      run.write(2, "W", 5, { to: [3, 4, 5] });
    },
    mistake: {
      ...{ kind: "Promised", from: "acceptor 4" },
      text: "Two promises count as a quorum, and neither comes from one of the three acceptors that chose V.",
    },
    harm: "two values are chosen",
    lesson:
      "Two promises and three votes can miss each other among five acceptors. The sizes must add up to more than five.",
  },
  {
    name: "same-acceptor-twice",
    events(run) {
      run.write(1, "V", 1, { to: [1] });
      run.duplicateLastVote();
      run.lead(2, { to: [2, 3] });
      run.write(2, "W", 2);
    },
    mistake: { kind: "Learned", from: "proposer 1", text: "Proposer 1 has counted two votes, both of acceptor 1." },
    harm: "learners differ",
    lesson: "Client 1 was told that V is stored. Only one acceptor had it, so the next leader was free to propose W.",
  },
  {
    name: "minority-learned",
    settings: { learning: "every" },
    events(run) {
      run.write(1, "V", 1, { to: [1] });
      run.lead(2, { to: [2, 3] });
      run.write(2, "W", 2);
    },
    mistake: { kind: "Response", from: "learner 1", text: "Learner 1 has seen a single vote for V." },
    harm: "learners differ",
    lesson: "Client 1 was told that V is stored. Only one acceptor had it, so the next leader was free to propose W.",
  },
  {
    name: "votes-across-ballots",
    settings: { learning: "every" },
    events(run) {
      run.write(1, "V", 1, { to: [1] });
      run.lead(2, { to: [2, 3] });
      run.write(2, "W", 2, { to: [2] });
    },
    mistake: { kind: "Response", from: "learner 1", text: "The learners add a vote of ballot 1 to one of ballot 2." },
    harm: "learners differ",
    lesson: "V and W have one vote each, so nothing is chosen. Each learner took the value of its own node.",
  },
];
