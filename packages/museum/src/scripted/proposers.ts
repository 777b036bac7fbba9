/** Scripts for proposers that skip or misread phase 1. */
import type { Script } from "./script.ts";

export const proposerScripts: readonly Script[] = [
  {
    name: "own-log-trusted",
    events(run) {
      run.write(1, "V", 1, { to: [1, 2] });
      run.lead(3, { to: [2, 3] });
      run.write(2, "W", 3);
    },
    mistake: {
      ...{ kind: "Accept", from: "proposer 3" },
      text: "Proposer 3 ignores the report of acceptor 2, because its own acceptor has nothing in slot 2.",
    },
    harm: "two values are chosen",
    lesson: "The two quorums share acceptor 2. That is of no use if the new leader does not listen to it.",
  },
  {
    name: "lowest-value",
    events(run) {
      run.write(1, "V", 1, { to: [1] });
      run.lead(2, { to: [2, 3] });
      run.write(2, "W", 2);
      run.lead(3, { to: [1, 2] });
    },
    mistake: { kind: "Accept", from: "proposer 3", text: "Proposer 3 takes V of ballot 1, and not W of ballot 2." },
    harm: "two values are chosen",
    lesson: "V was left over from a ballot that never reached a quorum. Only the newest value can have been chosen.",
  },
  {
    name: "gap-filled-blindly",
    events(run) {
      run.write(1, "V", 1, { to: [1, 2], lost: "Accepted" });
      run.write(2, "W", 1, { lost: "Accepted" });
      run.lead(2, { to: [2, 3] });
    },
    mistake: {
      kind: "Accept",
      from: "proposer 2",
      slot: 2,
      text: "Slot 2 is no gap: acceptor 2 has reported V there.",
    },
    harm: "two values are chosen",
    lesson: "A no-op is a value like any other, and it has replaced the chosen V.",
  },
  {
    name: "reports-forgotten",
    events(run) {
      run.lead(2, { to: [2, 3] });
      run.write(2, "W", 2);
      run.write(1, "V", 1, { to: [1, 2] });
      run.lead(1);
      run.writeAgain(1);
    },
    mistake: { kind: "Accept", from: "proposer 1", text: "Proposer 1 was told of W, and stays with V all the same." },
    harm: "two values are chosen",
    lesson: "W was chosen between the two attempts of proposer 1. Each new phase 1 decides anew what may be proposed.",
  },
  {
    name: "ballot-raised-in-place",
    settings: { timing: { retryTicks: 6 } },
    events(run) {
      run.lead(2, { to: [2, 3] });
      run.write(2, "W", 2);
      run.write(1, "V", 1, { to: [2, 3] });
    },
    mistake: { kind: "Accept", from: "proposer 1", text: "Proposer 1 has sent no Prepare for ballot 4." },
    harm: "two values are chosen",
    lesson: "Acceptors take any higher ballot. Only phase 1 would have told proposer 1 that W is chosen.",
  },
  {
    name: "handed-over-without-phase-1",
    events(run) {
      run.handOver(1, 2, { to: [2, 3] });
      run.write(1, "V", 1, { to: [1, 2] });
      run.write(2, "W", 2);
    },
    mistake: { kind: "Accept", from: "proposer 2", text: "No acceptor has promised ballot 2, or reported its votes." },
    harm: "two values are chosen",
    lesson: "Without promises, nothing stopped the old leader from going on, and its successor never heard of V.",
  },
  {
    name: "refusal-counted",
    events(run) {
      run.write(1, "V", 1, { to: [1, 2] });
      run.lead(3, { to: [2] });
      run.lead(2, { to: [2, 3] });
      run.write(2, "W", 2, { to: [1, 3] });
    },
    mistake: {
      ...{ kind: "Rejected", from: "acceptor 2" },
      text: "Proposer 2 counts this refusal as its second promise. But a refusal reports no votes.",
    },
    harm: "two values are chosen",
    lesson: "Proposer 2 had one promise, from the only acceptor that did not know V.",
  },
  {
    name: "ballot-reused",
    events(run) {
      run.lead(2);
      run.write(1, "V", 2, { to: [3], late: "Accepted" });
      run.restart("proposer", 2);
      run.lead(2, { to: [1, 2] });
      run.write(2, "W", 2, { to: [2] });
      run.deliverLate();
    },
    mistake: { kind: "Prepare", from: "proposer 2", text: "Proposer 2 has forgotten that it used ballot 2, for V." },
    harm: "a value is learned that is not chosen",
    lesson: "Ballot 2 has two values, so the late vote for V counted for W. The next leader may still get V chosen.",
  },
];
