/** The states of explored peers, and everything that can happen in one. */
import type { PeerStep } from "@synod/protocol/internal";
import { nameOfPeer, PeerWorld, type Answer, type PeerParts } from "@synod/world/internal";
import { firstList, type Bounds, type PeerCase } from "./cases.ts";

/** The answers of the other peers so far, by machine; null for a lost one. */
type Heard = Readonly<Record<number, Answer | null>>;

/** A round that lasts while other peers act: its answers, and then the step that is not carried out yet. */
type SlowRound = { readonly peer: number } & ({ readonly heard: Heard } | { readonly step: PeerStep });

export interface State {
  readonly world: PeerWorld;
  readonly left: Partial<Bounds>;
  readonly slow: SlowRound | undefined;
}

export interface Move {
  readonly state: State;
  readonly isFault: boolean;
  /** What happens, as a sentence. */
  readonly words: string;
}

export class Moves {
  /** Set by the first move that breaks a rule. */
  broken: string | undefined;
  readonly first: State;
  readonly lastList: readonly number[];

  constructor({ isFormed, nextList = firstList, bounds }: PeerCase, replaced: Partial<PeerParts>) {
    const report = (_checker: string, message: string): void => void (this.broken ??= message);
    const world = new PeerWorld(Math.max(...firstList, ...nextList), { replaced, report, reaches: () => true });
    for (const peer of firstList) world.start(peer, { list: firstList });
    if (isFormed) form(world);
    this.lastList = nextList;
    this.first = { world, left: bounds, slow: undefined };
  }

  *from(state: State): Generator<Move> {
    const { world, slow } = state;
    for (const peer of world.numbers) {
      if (this.lastList.includes(peer) && world.at(peer).list.join() !== this.lastList.join()) {
        const next = restarted(state, peer);
        next.world.start(peer, { list: this.lastList });
        yield usual(next, `${nameOfPeer(peer)} starts with the list ${this.lastList.map(nameOfPeer).join(", ")}`);
      }
      if (world.at(peer).process === undefined) continue;
      yield* slow?.peer === peer ? slowMoves(state, slow) : roundMoves(state, peer);
      for (const other of world.numbers.slice(peer)) {
        const next = forked(state);
        next.world.meet(peer, other);
        if (next.world.machines !== world.machines)
          yield usual(next, `the nodes of ${nameOfPeer(peer)} and ${nameOfPeer(other)} meet`);
      }
      yield* faults(state, peer);
    }
  }
}

/** Two rounds of each peer form the cluster, and the others let each see the result. */
function form(world: PeerWorld): void {
  for (let round = 0; round < 3; round++) {
    for (const peer of firstList) carryOut(world, peer, decide(world, peer, heardNow(world, peer)));
    for (const peer of firstList) world.meet(peer, (peer % firstList.length) + 1);
  }
}

function* roundMoves(state: State, peer: number): Generator<Move> {
  const heard = heardNow(state.world, peer);
  const whole = (from: State, answers: Heard): [State, string] => {
    const next = forked(from);
    return [next, carryOut(next.world, peer, decide(next.world, peer, answers))];
  };
  const [next, deed] = whole(state, heard);
  yield usual(next, `${nameOfPeer(peer)} asks its peers, and ${deed}`);
  const lossy = spend(state, "lost answers");
  for (const other of othersOf(state.world, peer)) {
    if (lossy === undefined || heard[other] === null) continue;
    const [without, deedWithout] = whole(lossy, { ...heard, [other]: null });
    yield fault(
      without,
      `${nameOfPeer(peer)} asks its peers, has no answer from ${nameOfPeer(other)}, and ${deedWithout}`,
    );
  }
  const slowed = state.slow === undefined ? spend(state, "slow rounds") : undefined;
  if (slowed !== undefined) yield* slowMoves(slowed, { peer, heard: {} });
}

function* slowMoves(state: State, slow: SlowRound): Generator<Move> {
  const { peer } = slow;
  const name = nameOfPeer(peer);
  if ("step" in slow) {
    const next = { ...forked(state), slow: undefined };
    return yield usual(next, `${name} ${carryOut(next.world, peer, slow.step)}`);
  }
  const open = othersOf(state.world, peer).filter((other) => !(other in slow.heard));
  const lossy = spend(state, "lost answers");
  for (const other of open) {
    const hear = (from: State, answer: Answer | null, words: string): [State, string] => {
      const heard = { ...slow.heard, [other]: answer };
      if (open.length > 1) return [{ ...from, slow: { peer, heard } }, words];
      const next = forked(from);
      const step = decide(next.world, peer, heard);
      if (step.kind === "found" || step.kind === "claim" || step.kind === "change")
        return [{ ...next, slow: { peer, step } }, `${words}, and decides what to do`];
      return [{ ...next, slow: undefined }, `${words}, and ${carryOut(next.world, peer, step)}`];
    };
    yield usual(...hear(state, state.world.answerOf(other) ?? null, `${name} asks ${nameOfPeer(other)}`));
    if (lossy !== undefined) yield fault(...hear(lossy, null, `${name} has no answer from ${nameOfPeer(other)}`));
  }
}

function* faults(state: State, peer: number): Generator<Move> {
  const name = nameOfPeer(peer);
  const restart = (from: State, harm: (world: PeerWorld) => void, words: string): Move => {
    const next = restarted(from, peer);
    harm(next.world);
    next.world.start(peer);
    return fault(next, words);
  };
  const wiping = spend(state, "wipes");
  const restarting = spend(state, "restarts");
  const copying = spend(state, "backups");
  if (wiping) yield restart(wiping, (world) => world.wipe(peer), `${name} restarts with an empty folder`);
  if (restarting) yield restart(restarting, () => undefined, `${name} restarts`);
  if (copying) {
    const next = forked(copying);
    next.world.takeCopy(peer);
    yield fault(next, `the folder of ${name} is copied`);
  }
  if (state.world.at(peer).copy !== undefined)
    yield restart(state, (world) => world.putBack(peer), `${name} restarts with the copy of its folder`);
}

function othersOf(world: PeerWorld, peer: number): readonly number[] {
  return world.at(peer).list.filter((other) => other !== peer);
}

function heardNow(world: PeerWorld, peer: number): Heard {
  return Object.fromEntries(othersOf(world, peer).map((other) => [other, world.answerOf(other) ?? null]));
}

/** A peer always reaches itself. Every time that it waits for has passed by its next round. */
function decide(world: PeerWorld, peer: number, heard: Heard): PeerStep {
  const { list, process } = world.at(peer);
  const answers = list.flatMap((each) => (each === peer ? world.answerOf(peer) : heard[each]) ?? []);
  const silent = list.filter((each) => heard[each] === null).map(nameOfPeer);
  return world.decide(peer, answers, silent, process?.memory.formerSinceMs === undefined ? 0 : Infinity);
}

/** Returns what the peer has done, in words. */
function carryOut(world: PeerWorld, peer: number, step: PeerStep): string {
  switch (step.kind) {
    case "rest":
      return "has nothing to do";
    case "wait":
      return world.at(peer).process?.memory.proposal === undefined ? "waits" : "proposes founders";
    case "retire":
      return "stops its node";
    case "found":
      world.newNode(peer, step.founders, step.node);
      return `starts node ${step.node} as a founder`;
    case "claim": {
      const node = world.claim(peer, step);
      if (node === undefined) return "gets no number from the log";
      world.newNode(peer, step.founders, node);
      return `starts node ${node} with a number from the log`;
    }
    case "change": {
      const { add, remove } = step;
      const isMade = world.change(peer, world.at(peer).folder.disk?.cluster ?? "", add, remove);
      const change =
        add === 0 ? `remove node ${remove}` : remove === 0 ? `add node ${add}` : `replace node ${remove} by ${add}`;
      return `asks to ${change}, which ${isMade ? "succeeds" : "fails"}`;
    }
  }
}

/** The state with one less of something; undefined if none is left. */
function spend(state: State, bound: keyof Bounds): State | undefined {
  const left = state.left[bound] ?? 0;
  return left === 0 ? undefined : { ...state, left: { ...state.left, [bound]: left - 1 } };
}

const forked = (state: State): State => ({ ...state, world: state.world.fork() });
const restarted = (state: State, peer: number): State => ({
  ...forked(state),
  slow: state.slow?.peer === peer ? undefined : state.slow,
});
const usual = (state: State, words: string): Move => ({ state, isFault: false, words });
const fault = (state: State, words: string): Move => ({ state, isFault: true, words });
