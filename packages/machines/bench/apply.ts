/**
 * Measures the cost of a put of 16 bytes: in the client that encodes it and reads its reply, and in the replica that
 * applies it, with and without revisions.
 *
 *     node --conditions=@synod/source packages/machines/bench/apply.ts [KEYS] [BATCH] [ROUNDS]
 *
 * Figures are processor time, and both replicas take turns, so that other work on the machine has little effect.
 */
import { addressOf } from "@synod/protocol";
import { encodeOpen, Replica, ReplyReader, RequestWriter } from "@synod/replica";
import { encodePut, KeyValueMachine, readOk } from "@synod/store";
import { encodeBegin } from "@synod/store/internal";

const [keyCount = 1000, batch = 512, rounds = 10] = process.argv.slice(2).map(Number);
const commands = 100_000;
const value = "sixteen byte val";
const client = addressOf("client", 9);
const keys = Array.from({ length: keyCount }, (_, i) => `key${i}`);
const requests = new RequestWriter();
const replyReader = new ReplyReader();
let drawn = 0;

class Subject {
  readonly #replica = new Replica({ machine: new KeyValueMachine(), node: 1 });
  #sequence = 0;

  constructor(hasRevisions: boolean) {
    this.#replica.apply(1, encodeOpen({ client, replyTo: 1 }, 1), () => undefined);
    if (hasRevisions) this.#apply(this.#encode(1, encodeBegin), []);
  }

  /** Returns nanoseconds per command. */
  round(): { readonly encode: number; readonly apply: number; readonly read: number } {
    const values: Uint8Array[] = [];
    const replies: Uint8Array[] = [];
    const encode = nanosecondsPerCommand(() => {
      for (let i = 0; i < commands; i += batch) {
        values.push(
          this.#encode(batch, (command) => {
            drawn = (drawn + 7919) % keyCount;
            encodePut(command, keys[drawn] ?? "", value);
          }),
        );
      }
    });
    const apply = nanosecondsPerCommand(() => {
      for (const each of values) this.#apply(each, replies);
    });
    const read = nanosecondsPerCommand(() => replies.forEach(readReplies));
    return { encode, apply, read };
  }

  #encode(count: number, write: Parameters<RequestWriter["add"]>[0]): Uint8Array {
    this.#sequence += 1;
    requests.begin({ client, replyTo: 1, session: 1, sequence: this.#sequence, acknowledged: this.#sequence });
    for (let i = 0; i < count; i++) requests.add(write);
    return requests.take();
  }

  #apply(request: Uint8Array, replies: Uint8Array[]): void {
    this.#replica.apply(this.#replica.appliedSlot + 1, request, (_client, reply) => void replies.push(reply));
  }
}

function readReplies(replies: Uint8Array): void {
  replyReader.read(replies);
  replyReader.visit({
    reply: (_index, each) => readOk(each),
    refused: (_index, reason) => {
      throw new Error(reason);
    },
  });
}

function nanosecondsPerCommand(work: () => void): number {
  const before = process.cpuUsage();
  work();
  const { user, system } = process.cpuUsage(before);
  return Math.round(((user + system) * 1000) / commands);
}

const plain = new Subject(false);
const revised = new Subject(true);
for (let round = 1; round <= rounds; round++) {
  const one = plain.round();
  const other = revised.round();
  console.log(
    `round ${round}: encode ${one.encode} ns, read the reply ${one.read} ns, ` +
      `apply ${one.apply} ns, with revisions ${other.apply} ns per command`,
  );
}
