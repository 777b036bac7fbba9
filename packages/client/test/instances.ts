/** Instances with real leases around one executor. The test moves the clock, and can block or kill an instance, or stop the executor. */
import { promiseForCaller, Timeout } from "@synod/calls/internal";
import { readCallName } from "@synod/machines/internal";
import { ByteReader, ByteWriter } from "@synod/wire";
import { onTestFinished } from "vitest";
import { JobClients } from "../src/machines/job-clients.ts";
import { MachineClients } from "../src/machines/machine-clients.ts";
import { TestSession } from "../src/testing/test-session.ts";
import { TestTime } from "../src/testing/test-time.ts";
import { TestNode } from "@synod/executor/internal";
import { builtInMachines } from "@synod/workflows/internal";

const stepMs = 250;
const ignore = (): void => undefined;

export function instances() {
  const clock = { nowMs: 0, isExecutorWorking: true };
  const now = (): number => clock.nowMs;
  const node = new TestNode(builtInMachines, [], { wallClock: now, nowMs: now }, Infinity);
  const times = new Set<TestTime>();
  /** The names of the commands that instances have sent, and the size of all answers. */
  const traffic = { commands: [] as string[], answerBytes: 0 };
  let isBusy = false;
  let wantsTurn = false;
  let isClosed = false;
  let count = 0;
  const session = new TestSession(node, wake);
  onTestFinished(() => {
    isClosed = true;
    session.close();
  });

  function wake(): void {
    if (!wantsTurn) setImmediate(turn);
    wantsTurn = true;
  }

  function turn(): void {
    wantsTurn = false;
    if (isClosed || !clock.isExecutorWorking) return;
    const { wakeInMs, notices, answers, replies } = session.turn(clock.nowMs);
    if (notices.length > 0) throw new Error(notices.join("\n"));
    for (const { length } of [...replies, ...answers.map(({ reply }) => reply)]) traffic.answerBytes += length;
    if (wakeInMs === 0 || session.isBusy) wake();
  }

  async function settled(): Promise<void> {
    for (let quiet = 0; quiet < 4; quiet = wantsTurn || isBusy ? 0 : quiet + 1) {
      isBusy = false;
      await new Promise((resolve) => setImmediate(resolve));
    }
  }

  async function advance(durationMs: number): Promise<void> {
    await settled();
    for (let leftMs = durationMs; leftMs > 0; leftMs -= stepMs) {
      clock.nowMs += Math.min(stepMs, leftMs);
      for (const time of [...times]) time.moveTo(clock.nowMs);
      wake();
      await settled();
    }
  }

  /** A new process. */
  function start() {
    const time = new TestTime(clock.nowMs);
    const state = { isDead: false, losesAnswerTo: "" };
    const alive = (call) => (value: unknown) => state.isDead || call(value);
    const submitCommand = (encode, decode, resolve, reject, options): void => {
      if (state.isDead) return;
      const name = nameOf(encode);
      const isLost = name === state.losesAnswerTo;
      if (isLost) state.losesAnswerTo = "";
      traffic.commands.push(name);
      const answered = isLost ? () => reject(new Timeout({ deadlineMs: 0, mayTakeEffect: true })) : resolve;
      session.submitCommand(encode, decode, alive(answered), alive(reject), options);
    };
    const own = {
      submitCommand,
      submitQuery: (encode, decode, resolve, reject, options) =>
        session.submitQuery(encode, decode, alive(resolve), alive(reject), options),
      command: (encode, decode, options) =>
        promiseForCaller((resolve, reject) => submitCommand(encode, decode, resolve, reject, options)),
      query: session.query,
    };
    const connection = {
      session: { stayAtLeader: () => own },
      time: { now, every: time.every },
      requireLeader: ignore,
      get isClosed() {
        return isClosed;
      },
    };
    const soon = (run: () => void): void => {
      isBusy = true;
      setImmediate(run);
    };
    const machines = new MachineClients(() => connection as never);
    const jobs = new JobClients(machines, () => connection as never, { soon, instance: ++count } as never);
    times.add(time);
    return {
      workflow: jobs.workflow,
      queue: jobs.queue.bind(jobs),
      schedule: jobs.schedule.bind(jobs),
      /** The next command with this name runs, but its caller gets a timeout. */
      loseAnswerTo: (name: string) => void (state.losesAnswerTo = name),
      kill(): void {
        state.isDead = true;
        times.delete(time);
      },
    };
  }

  return {
    start,
    advance,
    traffic,
    /** Only the timers of the executor run meanwhile. No other thread keeps the leases. */
    block(durationMs: number): void {
      for (let leftMs = durationMs; leftMs > 0; leftMs -= stepMs) {
        clock.nowMs += stepMs;
        while (node.turn({ requests: [], reads: [] }).wakeInMs === 0);
      }
    },
    /** Only the instances work meanwhile. */
    async standStill(durationMs: number): Promise<void> {
      clock.isExecutorWorking = false;
      await advance(durationMs);
      clock.isExecutorWorking = true;
      // The timers that are due come before the calls that have waited.
      while (node.turn({ requests: [], reads: [] }).wakeInMs === 0);
      wake();
    },
  };
}

function nameOf(encode: (writer: ByteWriter) => void): string {
  const command = new ByteWriter();
  encode(command);
  const reader = new ByteReader(command.view());
  reader.u8("kind");
  return readCallName(reader).name;
}
