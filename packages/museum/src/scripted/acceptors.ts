/** Scripts for acceptors that break or forget their word. */
import type { Script } from "./script.ts";

export const acceptorScripts: readonly Script[] = [
  {
    name: "promise-broken",
    events(run) {
      run.lead(2, { to: [2, 3] });
      run.write(2, "W", 2);
      run.write(1, "V", 1, { to: [1, 2] });
    },
    mistake: {
      kind: "Accepted",
      from: "acceptor 2",
      text: "Acceptor 2 has promised ballot 2, and must refuse ballot 1.",
    },
    harm: "two values are chosen",
    lesson: "The old leader got a quorum for V in a slot in which its successor had W chosen.",
  },
  {
    name: "vote-is-no-promise",
    events(run) {
      run.lead(2, { to: [1, 2] });
      run.write(2, "W", 2, { to: [2, 3] });
      run.write(1, "V", 1, { to: [3] });
      run.lead(3, { to: [1, 3] });
    },
    mistake: {
      ...{ kind: "Accepted", from: "acceptor 3", ballot: 1 },
      text: "Acceptor 3 has voted in ballot 2, but missed its Prepare. So it lets ballot 1 replace that vote.",
    },
    harm: "two values are chosen",
    lesson: "Only acceptor 3 could have told proposer 3 that W was chosen, and it told of V.",
  },
  {
    name: "promise-not-persisted",
    events(run) {
      run.lead(2, { to: [2, 3] });
      run.restart("acceptor", 2);
      run.write(1, "V", 1, { to: [1, 2] });
      run.write(2, "W", 2);
    },
    mistake: {
      ...{ kind: "Accepted", from: "acceptor 2", ballot: 1 },
      text: "Acceptor 2 had promised ballot 2, and has forgotten that in its restart.",
    },
    harm: "two values are chosen",
    lesson: "Proposer 2 relied on the promise that ballot 1 would choose nothing more, and so it proposed W.",
  },
  {
    name: "reply-before-sync",
    settings: { syncUnits: 5 },
    events(run) {
      run.write(1, "V", 1, { to: [1, 2], units: 6 });
      run.restart("acceptor", 2);
      run.lead(2, { to: [2, 3] });
      run.write(2, "W", 2);
    },
    mistake: {
      ...{ kind: "Accepted", from: "acceptor 2", ballot: 1 },
      text: "The votes leave before they are on disk.",
    },
    harm: "learners differ",
    lesson: "Client 1 was told that V is stored. The crash took the vote of acceptor 2, and W has taken the slot.",
  },
  {
    name: "prepare-for-one-slot",
    events(run) {
      run.write(1, "U", 1, { to: [1, 2], lost: "Accepted" });
      run.write(1, "V", 1, { lost: "Accepted" });
      run.lead(2, { to: [2, 3] });
      run.write(2, "W", 2);
    },
    mistake: { kind: "Promised", from: "acceptor 2", text: "Acceptor 2 reports slot 2, and leaves out V in slot 3." },
    harm: "two values are chosen",
    lesson: "Proposer 2 kept U, but took slot 3 for empty, although V was chosen there.",
  },
];
