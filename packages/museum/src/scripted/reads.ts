/** Scripts for reads that are answered from the past. */
import type { Script } from "./script.ts";

export const readScripts: readonly Script[] = [
  {
    name: "stale-read",
    events(run) {
      run.cutOff(1);
      run.lead(2);
      run.write(2, "W", 2);
      run.read(1, 1);
    },
    mistake: { kind: "ReadAt", from: "proposer 1", text: "Proposer 1 has asked no acceptor whether it still leads." },
    harm: "a read is stale",
    lesson: "The write of W had ended before the read began. The old leader knew neither of W nor of its successor.",
  },
  {
    name: "deposed-confirmed",
    events(run) {
      run.lead(2, { to: [2, 3] });
      run.write(2, "W", 2);
      run.read(1, 1, { to: [1, 2] });
    },
    mistake: { kind: "HeartbeatAck", from: "acceptor 2", text: "That is false: acceptor 2 has promised ballot 2." },
    harm: "a read is stale",
    lesson: "The old leader did ask a quorum. Acceptor 2 knew of the successor, and should have refused.",
  },
  {
    name: "read-before-recovery",
    events(run) {
      run.write(1, "V", 1, { to: [1, 2] });
      run.lead(2, { to: [2, 3], late: "Accepted", hasHeartbeats: true });
      run.read(2, 2);
      run.deliverLate();
    },
    mistake: {
      ...{ kind: "ReadAt", from: "proposer 2" },
      text: "Proposer 2 still waits for the votes on V in slot 2. The read must wait for that slot, too.",
    },
    harm: "a read is stale",
    lesson:
      "Proposer 2 is the true leader. But it answered the read before it had learned V, which was chosen under proposer 1.",
  },
];
