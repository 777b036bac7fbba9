/**
 * The proposer of Generalized Paxos: how it begins a ballot, when it begins the next one, and when that one is classic.
 */
import { describe, expect, test } from "vitest";
import { addressOf, limits, newOutput, type Address } from "../../src/index.ts";
import { configurationOf, Proposer, type Configuration, type InstanceReport } from "../../src/generalized/index.ts";
import type { Delivery, Entry, Interference, Message } from "../../src/generalized/index.ts";

const [a, b, c, d] = [1, 2, 3, 4].map((number) => Uint8Array.of(number)) as [
  Uint8Array,
  Uint8Array,
  Uint8Array,
  Uint8Array,
];
const checkpoint = new Uint8Array(0);
const nodes = [1, 2, 3, 4];
const usual = configurationOf(4);
/** Only commands a and b commute. */
const interference: Interference = (one, other) => (one[0] ?? 0) > 2 || (other[0] ?? 0) > 2;
const carried = (...commands: readonly Uint8Array[]) => commands.map((command) => ({ command }));
const acceptor = (node: number): Address => addressOf("acceptor", node);
const client = addressOf("client", 9);
const request = (command: Uint8Array): Message => ({ kind: "Request", sequence: 7, command });

/** Proposer 1, with the messages that it sends. */
class Stage {
  readonly proposer: Proposer;
  #log: Entry[] = [];

  constructor(configuration: Configuration = usual, conflicts: Interference = interference) {
    this.proposer = new Proposer(configuration, conflicts, 1, () => 0);
  }

  turn(...messages: readonly (readonly [from: Address, message: Message])[]) {
    return this.#does((out) => {
      for (const [from, message] of messages) this.proposer.step(from, message, out);
    });
  }

  tick() {
    return this.#does((out) => this.proposer.tick(out));
  }

  /** Lets time pass without a leader until the proposer prepares. */
  prepares(): this {
    for (;;) {
      const [probe] = ofKind(this.tick(), "Probe");
      if (probe === undefined) continue;
      const reply: Message = { kind: "ProbeReply", round: probe.round, promised: 0, leaderSilent: true };
      this.turn(...nodes.map((node) => [acceptor(node), reply] as const));
      expect(this.proposer.status().state).toBe("preparing");
      return this;
    }
  }

  /** Acceptors 1 to 3 promise, and each reports its history of the first instance. */
  promised(ballot: number, ...histories: readonly (readonly Uint8Array[])[]) {
    return this.turn(
      ...[1, 2, 3].map((node, index) => {
        const history = histories[index];
        const accepted: InstanceReport[] =
          history === undefined ? [] : [{ slot: 1, ballot: Math.max(1, ballot - 4), history: carried(...history) }];
        return [acceptor(node), { kind: "Promised", ballot, from: 0, chosenThrough: 0, accepted, next: 0 }] as const;
      }),
    );
  }

  /** These acceptors vote. Each adds commands after the first `from` commands of its history. */
  votes(ballot: number, votes: Readonly<Record<number, readonly [from: number, ...commands: readonly Uint8Array[]]>>) {
    return this.turn(
      ...Object.entries(votes).map(([node, [from, ...commands]]) => {
        const message: Message = { kind: "Accepted", ballot, slot: 1, from, commands: carried(...commands) };
        return [acceptor(Number(node)), message] as const;
      }),
    );
  }

  #does(act: (out: ReturnType<typeof newOutput<Message, Entry, Delivery>>) => void) {
    const out = newOutput<Message, Entry, Delivery>();
    act(out);
    this.proposer.flush(out);
    this.#log = [...this.#log, ...out.persist];
    return [...out.send, ...out.sendAfterPersist];
  }
}

type Sent = ReturnType<Stage["turn"]>;

function ofKind<Kind extends Message["kind"]>(sent: Sent, kind: Kind) {
  return sent.flatMap(({ to, message }) =>
    message.kind === kind ? [{ ...(message as Extract<Message, { readonly kind: Kind }>), to }] : [],
  );
}

const leading = (configuration: Configuration = usual): Stage => {
  const stage = new Stage(configuration).prepares();
  stage.promised(1);
  return stage;
};

/** A configuration in which this many commands fill an instance. */
const full = (historyCommands: number): Configuration => configurationOf(4, { limits: { ...limits, historyCommands } });

/** A configuration in which the first collision causes a classic ballot of this length. */
const impatient = (classicTicks: number, more: Partial<Configuration> = {}): Configuration =>
  configurationOf(4, { fallBack: { windowCommands: 8, mostCollisions: 0, classicTicks }, ...more });

/** A leader after a collision of c and d. Its classic ballot 5 began with both commands. */
const ordering = (configuration: Configuration): Stage => {
  const stage = leading(configuration);
  stage.votes(1, { 1: [0, c, d], 2: [0, c, d], 3: [0, d, c], 4: [0, d, c] });
  stage.promised(5, [c, d], [c, d], [d, c]);
  stage.votes(5, { 1: [2], 2: [2], 3: [2], 4: [2] });
  return stage;
};

describe("a ballot begins", () => {
  test("with the safe commands, followed by all others that acceptors have reported", () => {
    const stage = new Stage().prepares();
    const accepts = ofKind(stage.promised(1, [c, d], [c], [a]), "Accept");
    expect(accepts.map(({ to }) => to)).toEqual([
      ...nodes.map(acceptor),
      ...nodes.map((node) => addressOf("learner", node)),
    ]);
    expect(accepts[0]).toMatchObject({ ballot: 1, slot: 1, isClassic: false, history: carried(c, d, a) });
  });

  test("only when all pages of a quorum's answers have arrived", () => {
    const stage = new Stage().prepares();
    const page = (from: number, next: number, slot: number, ...history: readonly Uint8Array[]): Message => {
      const accepted = [{ slot, ballot: 1, history: carried(...history) }];
      return { kind: "Promised", ballot: 1, from, chosenThrough: 0, accepted, next };
    };
    const asked = (from: number) => ({ to: acceptor(3), kind: "Prepare", ballot: 1, from });
    stage.turn([acceptor(1), page(0, 0, 1, c)], [acceptor(2), page(0, 0, 1, c)]);
    const next = stage.turn([acceptor(3), page(0, 4, 1, c)]);
    expect(ofKind(next, "Prepare")).toEqual([asked(4)]);
    expect(ofKind(next, "Accept")).toEqual([]);
    // A repeated page and one that was not requested have no effect.
    expect(stage.turn([acceptor(3), page(0, 4, 1, c)], [acceptor(3), page(9, 0, 9, c)])).toEqual([]);
    const ticks = Array.from({ length: usual.timing.retryTicks }, () => ofKind(stage.tick(), "Prepare")).flat();
    expect(ticks).toEqual([asked(4), { ...asked(0), to: acceptor(4) }]);
    expect(ofKind(stage.turn([acceptor(3), page(4, 0, 4, d)]), "Accept")[0]).toMatchObject({ history: carried(c) });
  });

  test("only when a quorum has promised the same ballot", () => {
    const stage = new Stage().prepares();
    const promise = (ballot: number): Message => ({
      kind: "Promised",
      ballot,
      from: 0,
      chosenThrough: 0,
      accepted: [],
      next: 0,
    });
    const sent = stage.turn(
      [acceptor(1), promise(1)],
      [acceptor(1), promise(1)],
      [acceptor(2), promise(1)],
      [acceptor(3), promise(5)],
    );
    expect(ofKind(sent, "Accept")).toEqual([]);
    expect(ofKind(stage.turn([acceptor(4), promise(1)]), "Accept")).toHaveLength(8);
  });
});

describe("the next ballot is taken", () => {
  test("when commands have collided, so that no quorum can choose all of them", () => {
    const stage = leading();
    expect(ofKind(stage.votes(1, { 1: [0, c, d], 2: [0, d, c] }), "Prepare")).toEqual([]);
    expect(ofKind(stage.votes(1, { 3: [0, a, b] }), "Prepare")[0]).toMatchObject({ ballot: 5 });
    expect(stage.proposer.status()).toMatchObject({ collisions: 1, recoveries: 1 });
  });

  test("when a full instance cannot be closed in the present one", () => {
    const stage = leading(full(2));
    stage.votes(1, { 1: [0, a, b], 2: [0, a, b], 3: [0, a, b] });
    // Acceptor 4 has a command that will not be in the instance. The others may still close it.
    expect(ofKind(stage.votes(1, { 4: [0, a, c] }), "Prepare")).toEqual([]);
    expect(ofKind(stage.votes(1, { 3: [2, d] }), "Prepare")).toHaveLength(4);
    expect(stage.proposer.status()).toMatchObject({ collisions: 0, recoveries: 1 });
    const [accept] = ofKind(stage.promised(5, [a, b], [a, b], [a, b, d]), "Accept");
    expect(accept).toMatchObject({ ballot: 5, isClassic: false, history: carried(a, b, checkpoint) });
  });

  test("when a command is accepted by some acceptors, but not chosen for a long time", () => {
    const stage = leading();
    stage.votes(1, { 1: [0, a], 2: [0, a] });
    const ticks = Array.from({ length: usual.timing.retryTicks }, () => ofKind(stage.tick(), "Prepare").length);
    expect(ticks).toEqual([...Array.from({ length: usual.timing.retryTicks - 1 }, () => 0), 4]);
  });
});

describe("a fast ballot closes an instance", () => {
  const appends = (sent: Sent) => ofKind(sent, "Append").map(({ to, from, commands }) => ({ to, from, commands }));
  const lacks = (node: number, from: number, ...commands: readonly Uint8Array[]) => ({
    to: acceptor(node),
    from,
    commands: carried(...commands),
  });

  test("that a quorum has filled, by sending a checkpoint and the missing commands to each acceptor", () => {
    const stage = leading(full(2));
    expect(stage.votes(1, { 1: [0, a, b], 2: [0, b, a], 3: [0, a] })).toEqual([]);
    const sent = stage.votes(1, { 4: [0, b, a] });
    expect(appends(sent)).toEqual([
      lacks(1, 2, checkpoint),
      lacks(2, 2, checkpoint),
      lacks(3, 1, b, checkpoint),
      lacks(4, 2, checkpoint),
    ]);
    expect(sent).toHaveLength(4);
    // Acceptor 3 has added the missing command meanwhile.
    expect(appends(stage.votes(1, { 3: [1, b] }))).toEqual([lacks(3, 2, checkpoint)]);
    expect(stage.votes(1, { 1: [2, checkpoint], 2: [2, checkpoint] })).toEqual([]);
    const next = ofKind(stage.votes(1, { 4: [2, checkpoint] }), "Accept");
    expect(next).toHaveLength(8);
    expect(next[0]).toMatchObject({ ballot: 1, slot: 4, commitPoint: 3, isClassic: false, history: [] });
    expect(stage.proposer.status()).toMatchObject({ collisions: 0, recoveries: 0 });
  });

  test("that has reached the limit of bytes", () => {
    const stage = leading(configurationOf(4, { limits: { ...limits, historyBytes: 2 } }));
    expect(stage.votes(1, { 1: [0, a], 2: [0, a], 3: [0, a] })).toEqual([]);
    expect(appends(stage.votes(1, { 1: [1, b], 2: [1, b], 3: [1, b] }))).toHaveLength(3);
  });

  test("with another ballot if the commands of a quorum are too many for one instance", () => {
    // All commands commute. Two of them fill an instance, and three are too many.
    const bounds = { ...limits, historyBytes: 2, valueBytes: 1, answerBytes: 1 };
    const commute: Interference = () => false;
    const stage = new Stage(configurationOf(4, { limits: bounds }), commute).prepares();
    stage.promised(1);
    const own = { 1: [0, a, b], 2: [0, b, c], 3: [0, c, d], 4: [0, d, a] } as const;
    const sent = stage.votes(1, own);
    expect(appends(sent)).toEqual([]);
    expect(ofKind(sent, "Prepare")).toHaveLength(4);
    // Commands that may have been chosen stay in the instance, which is closed at once.
    const [accept] = ofKind(stage.promised(5, [a, b], [b, c], [c, d]), "Accept");
    expect(accept).toMatchObject({ history: carried(b, c, checkpoint) });
  });

  test("with the same commands even if later ones arrive, and repeats them to acceptors that may lack them", () => {
    const stage = leading(full(2));
    stage.votes(1, { 1: [0, a, b], 2: [0, a, b], 3: [0, a, b] });
    expect(stage.votes(1, { 4: [0, a, b, d] })).toEqual([]);
    stage.votes(1, { 1: [2, checkpoint] });
    const again = Array.from({ length: usual.timing.retryTicks }, () => appends(stage.tick())).flat();
    expect(again).toEqual([lacks(2, 2, checkpoint), lacks(3, 2, checkpoint)]);
  });

  test("when a client repeats a chosen command, because only the next instance can answer it", () => {
    const stage = leading();
    stage.votes(1, { 1: [0, a], 2: [0, a], 3: [0, a] });
    const ticks = (): readonly number[] =>
      Array.from({ length: usual.timing.retryTicks }, () => appends(stage.tick()).length);
    expect(ticks()).not.toContain(3);
    expect(appends(stage.turn([client, request(a)]))).toEqual([1, 2, 3].map((node) => lacks(node, 1, checkpoint)));
  });
});

describe("where commands collide often", () => {
  test("the next ballot is classic", () => {
    const collide = (configuration: Configuration, times: number): readonly boolean[] => {
      const stage = leading(configuration);
      return Array.from({ length: times }, (_, index) => {
        const ballot = 1 + 4 * index;
        const from = 2 * index;
        const one = Uint8Array.of(10, index);
        const other = Uint8Array.of(11, index);
        if (index > 0) stage.votes(ballot, { 1: [from], 2: [from], 3: [from], 4: [from] });
        stage.votes(ballot, {
          1: [from, one, other],
          2: [from, one, other],
          3: [from, other, one],
          4: [from, other, one],
        });
        const before = Array.from({ length: index }, (_each, at) => [
          Uint8Array.of(10, at),
          Uint8Array.of(11, at),
        ]).flat();
        const history = [...before, one, other];
        const [accept] = ofKind(stage.promised(ballot + 4, history, history, [...before, other, one]), "Accept");
        return accept?.isClassic === true;
      });
    };
    const windows = (windowCommands: number, mostCollisions: number): Configuration =>
      configurationOf(4, { fallBack: { windowCommands, mostCollisions, classicTicks: 9 } });
    // Between two collisions, two commands are chosen.
    expect(collide(windows(5, 2), 3)).toEqual([false, false, true]);
    expect(collide(windows(4, 2), 3)).toEqual([false, false, false]);
    expect(collide(windows(5, 3), 3)).toEqual([false, false, false]);
    expect(collide(windows(1, 0), 1)).toEqual([true]);
  });

  test("a leader orders the commands of clients, and proposes each once", () => {
    const stage = ordering(impatient(100));
    expect(stage.proposer.status()).toMatchObject({ state: "leading", fast: false });
    const sent = ofKind(
      stage.turn([acceptor(1), request(a)], [acceptor(2), request(b)], [acceptor(2), request(a)]),
      "Append",
    );
    expect(sent.map(({ to }) => to)).toEqual(nodes.map(acceptor));
    expect(sent[0]).toMatchObject({ ballot: 5, slot: 1, from: 2, commands: carried(a, b) });
    expect(stage.turn([acceptor(3), request(b)], [client, request(d)])).toEqual([]);
    const more = Uint8Array.of(7);
    expect(ofKind(stage.turn([client, request(more)]), "Append")[0]).toMatchObject({
      from: 4,
      commands: carried(more),
    });
  });

  test("a leader proposes only as many commands as fit into its window", () => {
    const stage = ordering(impatient(100, { limits: { ...usual.limits, windowSlots: 1 } }));
    const sent = ofKind(stage.turn([client, request(a)], [client, request(b)]), "Append");
    expect(sent[0]).toMatchObject({ from: 2, commands: carried(a) });
    const next = stage.votes(5, { 1: [2, a], 2: [2, a], 4: [2, a] });
    expect(ofKind(next, "Append")[0]).toMatchObject({ from: 3, commands: carried(b) });
  });

  test("a full instance is closed in the same ballot, and the next instance is classic, too", () => {
    const stage = ordering(impatient(100, { limits: { ...usual.limits, historyCommands: 3 } }));
    const [full] = ofKind(stage.turn([client, request(a)], [client, request(b)]), "Append");
    expect(full).toMatchObject({ from: 2, commands: carried(a, checkpoint) });
    expect(ofKind(stage.turn([client, request(Uint8Array.of(7))]), "Append")).toEqual([]);
    const next = stage.votes(5, { 1: [2, a, checkpoint], 2: [2, a, checkpoint], 3: [2, a, checkpoint] });
    expect(ofKind(next, "Accept")[0]).toMatchObject({
      ballot: 5,
      slot: 5,
      commitPoint: 4,
      isClassic: true,
      history: [],
    });
    expect(ofKind(next, "Append")[0]).toMatchObject({ slot: 5, from: 0, commands: carried(b, Uint8Array.of(7)) });
  });

  test("a leader repeats commands only to acceptors that have not voted for them in time", () => {
    const stage = ordering(impatient(100));
    stage.turn([client, request(a)]);
    stage.votes(5, { 1: [2, a], 2: [2, a], 3: [2, a] });
    const again = Array.from({ length: usual.timing.retryTicks }, () => ofKind(stage.tick(), "Append")).flat();
    expect(again).toEqual([{ kind: "Append", ballot: 5, slot: 1, from: 2, commands: carried(a), to: acceptor(4) }]);
  });

  test("a leader returns to a fast ballot after some time, and forwards the waiting commands to the acceptors", () => {
    const stage = ordering(impatient(12));
    const prepares = (): readonly Message[] => {
      for (const node of nodes)
        stage.turn([acceptor(node), { kind: "HeartbeatAck", ballot: 5, chosenThrough: 0, slot: 0, accepted: 0 }]);
      return ofKind(stage.tick(), "Prepare");
    };
    const ticks = Array.from({ length: 12 }, () => prepares().length);
    expect(ticks).toEqual([...Array.from({ length: 11 }, () => 0), 4]);
    expect(stage.turn([acceptor(1), request(a)])).toEqual([]);
    const sent = stage.promised(9, [c, d], [c, d], [c, d]);
    expect(ofKind(sent, "Accept")[0]).toMatchObject({ ballot: 9, isClassic: false });
    expect(ofKind(sent, "Request").map(({ to, command }) => [to, command])).toEqual(
      nodes.map((node) => [acceptor(node), a]),
    );
  });
});

describe("a request", () => {
  test("that a client repeats is forwarded to all acceptors by the leader, and redirected by others", () => {
    expect(ofKind(leading().turn([client, request(a)]), "Request").map(({ to }) => to)).toEqual(nodes.map(acceptor));
    const stage = new Stage();
    stage.turn([addressOf("proposer", 2), { kind: "Heartbeat", ballot: 2, commitPoint: 0, chosen: 0 }]);
    const redirect: Message = { kind: "Redirect", sequence: 7, leader: 2 };
    expect(stage.turn([client, request(a)])).toEqual([{ to: client, message: redirect }]);
    // A request from an acceptor needs no answer.
    expect(stage.turn([acceptor(1), request(a)])).toEqual([]);
  });

  test("is refused if the queue of the leader is full", () => {
    const stage = new Stage(configurationOf(4, { limits: { ...usual.limits, queueBytes: 2 } })).prepares();
    expect(stage.turn([client, request(a)], [client, request(b)], [acceptor(1), request(c)])).toEqual([]);
    const refused: Message = { kind: "Overloaded", sequence: 7 };
    expect(stage.turn([client, request(c)])).toEqual([{ to: client, message: refused }]);
  });
});

test("a leader waits for the first answers as long as its election took", () => {
  // Each attempt without promises doubles the time for the next one.
  const stage = new Stage().prepares().prepares().prepares();
  const tripTicks = 3 * usual.timing.electionTicks;
  for (let tick = 0; tick < tripTicks; tick++) stage.tick();
  stage.promised(9);
  for (let tick = 0; tick < tripTicks; tick++) stage.tick();
  expect(stage.proposer.status().state).toBe("leading");
});

test("a leader waits for missing votes twice as long as its phase 1 took", () => {
  const stage = new Stage().prepares();
  const tripTicks = usual.timing.retryTicks;
  for (let tick = 0; tick < tripTicks; tick++) stage.tick();
  stage.promised(1);
  stage.votes(1, { 1: [0, a], 2: [0, a] });
  const sent = Array.from({ length: 2 * tripTicks }, () =>
    stage.tick().filter(({ message }) => message.kind !== "Heartbeat"),
  );
  expect(sent.findIndex((each) => each.length > 0)).toBe(2 * tripTicks - 1);
});
