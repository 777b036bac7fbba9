/** A log as releases up to format 5 wrote it, with the commands of all their machines. Nothing here may change. */
import { writeValue } from "@synod/values/internal";
import { ByteReader, ByteWriter, crc32c } from "@synod/wire";
import type { CommandContext } from "../src/migrations/earlier-code.ts";

class TooLow extends Error {
  readonly highest = 7;
}

const isNumber = (value: unknown) => (typeof value === "number" ? { value } : { issues: [{ message: "no number" }] });

type Lot = { bids: number[]; at: Date; tags: Set<string> };
type Lots = { byId: Map<number, Lot>; last?: object; bytes: Uint8Array };

const first = {
  name: "lots",
  version: 1,
  initial: (): Lots => ({ byId: new Map(), bytes: new Uint8Array(4) }),
  inputs: { close: { "~standard": { validate: isNumber } } },
  errors: { TooLow },
  queries: {},
  commands: {
    open(state: Lots, id: number, { now, after, random }: CommandContext<"close">) {
      state.byId.set(id, (state.last = { bids: [], at: new Date(now), tags: new Set<string>() }));
      return after(400 * random()).close(id % 7 === 0 ? "invalid" : id);
    },
    bid(state: Lots, id: number, { random }: CommandContext) {
      const lot = state.byId.get(id) as Lot;
      lot.bids.unshift(Math.floor(100 * random()));
      lot.tags.add(`${lot.bids.sort()[0]}`);
      state.bytes[id % 4] = id;
      if (random() < 0.3) throw new TooLow("too low");
      // The drafts of those releases were cloned as empty objects.
      return structuredClone(state.byId);
    },
    close: (state: Lots, id: number) => state.byId.delete(id),
    cancel: (_state: Lots, id: number, { cancel }: CommandContext) => cancel(3 * id),
    keepFunction: (state: Lots) => void (state.last = { run: () => 0 }),
  },
};
const second = { ...first, version: 2, previous: first, migrate: (old: Lots) => ({ ...old, copy: old.byId }) };
export const lots = { ...first, version: 3, previous: second, migrate: () => JSON.parse("{") };

type Write = (command: ByteWriter) => void;

export const activate =
  (machine: string, running: number, version: number): Write =>
  (command) => (command.u8(32), command.text(machine), command.u32(running), command.u32(version));

export const call =
  (machine: string, name: string, input?: unknown): Write =>
  (command) => (command.u8(30), command.text(machine), command.text(name), writeValue(command, input));

export const time =
  (atMs: number, seed = 0): Write =>
  (command) => (command.u8(31), command.integer(atMs), command.integer(seed));

export const job = { delayMs: 0, attempts: 2, backoffMs: 50, keepIdMs: 100, maxJobs: 9, maxBytes: 1000, data: "1" };

/** @param hasBackup the section of the backup came after 80e01a96 */
export function* earlierLog(hasBackup: boolean): Generator<Write> {
  const builtIn = ["peers", "queues", "schedules", "revision-times", "revoked-keys", ...(hasBackup ? ["backup"] : [])];
  yield time(1);
  for (const name of [...builtIn.map((each) => `synod/${each}`), "lots"]) yield activate(name, 0, 1);
  for (let step = 1; step <= 200; step++) {
    const id = step % 23;
    const name = `schedule ${step % 3}`;
    yield time(1000 + 20 * step, step * 2 ** 40 + step);
    if (step % 80 === 0) yield activate("lots", step / 80, step / 80 + 1);
    yield call("lots", "open", id);
    yield call("lots", ["bid", "bid", "cancel", "keepFunction", "unknown"][step % 5] ?? "", id);
    yield call("synod/queues", "add", { ...job, queue: `${step % 2}`, id: `${id}`, delayMs: (step % 3) * 30 });
    const report = { lease: 0, timeoutMs: 70, completed: [], failed: [], released: [], wanted: step % 3 };
    yield call("synod/queues", "work", { ...report, queue: `${step % 2}` });
    yield call("synod/queues", step % 3 === 0 ? "retry" : "remove", { queue: "1", id: `${(5 * step) % 23}` });
    yield call("synod/schedules", "define", { name, rule: `rule ${step >> 4}` });
    yield call("synod/schedules", "plan", {
      name,
      rule: `rule ${step >> 4}`,
      at: 1000 + 20 * step,
      nextAt: 1100 + 20 * step,
    });
    yield call("synod/peers", "claim", { cluster: "one", name, members: [step], highest: step });
    yield call("synod/peers", "announce", { cluster: "one", peerUrls: [`http://${id}`], needsPromotion: true });
    yield call("synod/revision-times", "mark", { revision: step, atMs: step, compacted: step - 20 });
    yield call("synod/revoked-keys", "add", [{ key: `${id}`.padStart(64, "0"), name, atMs: step }]);
    yield call("synod/backup", "report", { epoch: `${step >> 5}`, place: undefined });
  }
}

interface Machine {
  apply(command: ByteReader, reply: ByteWriter, slot: number): void;
  snapshot(): Iterable<Uint8Array>;
}

/** Returns the reply. */
export function apply(machine: Machine, write: Write, slot = 1): Uint8Array {
  const command = new ByteWriter();
  const reply = new ByteWriter();
  write(command);
  machine.apply(new ByteReader(command.view()), reply, slot);
  return reply.view();
}

/** The checksum of all replies and refusals, and of a snapshot after every hundredth command. */
export function checksumOfReplay(machine: Machine, hasBackup: boolean): number {
  const all = new ByteWriter();
  for (const [slot, write] of [...earlierLog(hasBackup)].entries()) {
    try {
      all.raw(apply(machine, write, slot + 1));
    } catch (refusal) {
      all.text(String(Object(refusal).message));
    }
    if (slot % 100 === 0) for (const part of machine.snapshot()) all.raw(part);
  }
  return crc32c(all.view());
}
