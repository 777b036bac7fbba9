/** The lies about messages of Byzantine Paxos. */
import { addressOf, joinCommands, nodeOf, type Address, type Envelope, type Random } from "@synod/protocol/internal";
import type * as byzantine from "@synod/protocol/internal/byzantine";
import { quickDigest } from "@synod/stage";
import type { Tongue } from "../../nodes/lies.ts";

type Message = byzantine.Message;

const nothing = new Uint8Array(0);
const someSignature = Uint8Array.of(1, 2, 3, 4, 5, 6, 7, 8);

export const byzantineTongue: Tongue<Message> = { contradict, forge, echo };

/** Every acceptor may verify a no-op, so the leader can propose two valid values at once. */
function contradict(message: Message): Message | undefined {
  switch (message.kind) {
    case "Accept":
      return { ...message, value: nothing };
    case "Verify":
    case "Accepted":
      return { ...message, digest: quickDigest(nothing) };
    default:
      return undefined;
  }
}

function forge(message: Message, random: Random): Message | undefined {
  switch (message.kind) {
    case "Accept":
      return { ...message, value: random() < 0.7 ? invented(random) : joinCommands([message.value, message.value]) };
    case "Promised":
      return forgedPromise(message, random);
    case "Payload":
      return { ...message, value: invented(random) };
    case "NewView":
      return forgedView(message, random);
    case "Checkpoint":
      return { ...message, slot: message.slot + Math.floor(random() * 1000) };
    case "Suspected":
      return { ...message, ballot: message.ballot + Math.floor(random() * 1000) };
    case "Relayed":
      return { ...message, command: invented(random) };
    case "Chosen":
      return { ...message, values: message.values.map(() => ({ value: invented(random) })) };
    default:
      return undefined;
  }
}

/** A command that no client requested: its size and its bytes. Sometimes the bytes are not a valid command. */
function invented(random: Random): Uint8Array {
  if (random() < 0.3) return Uint8Array.of(9, 0, 0, 0, 1);
  return Uint8Array.of(4, 0, 0, 0, ...Array.from({ length: 4 }, () => Math.floor(random() * 256)));
}

/** A promise without some of its votes, or with invented votes and forged signatures. */
function forgedPromise(message: byzantine.Promised, random: Random): Message {
  const { votes, stable, ballot } = message;
  const coin = random();
  if (coin < 0.25) return { ...message, votes: votes.filter(() => random() < 0.5) };
  // A much higher ballot with the same owner, whatever the number of nodes.
  if (coin < 0.4) return { ...message, ballot: ballot + 420 * 2 ** 40 };
  const signers = votes[0]?.certificate.map(({ acceptor }) => acceptor) ?? [1, 2, 3];
  const certificate = signers.map((acceptor) => ({ acceptor, signature: someSignature }));
  const madeUp = (slot: number) => ({ slot, ballot: ballot - 1, digest: quickDigest(nothing), certificate });
  const instead = votes.map(({ slot }) => madeUp(slot));
  return { ...message, votes: [...instead, madeUp((votes.at(-1)?.slot ?? stable) + 1)] };
}

/** A view with missing or duplicate promises or votes. */
function forgedView(message: byzantine.NewView, random: Random): Message {
  const { promises } = message;
  const [first, ...rest] = promises;
  if (first === undefined) return message;
  const coin = random();
  if (coin < 0.3) return { ...message, promises: rest };
  if (coin < 0.6) return { ...message, promises: [first, first, ...rest.slice(1)] };
  return { ...message, promises: promises.map((promise) => ({ ...promise, votes: [] })) };
}

/** Confirms and votes for every value that another node confirms, so that each node believes to be right. */
function echo(node: number, from: Address, message: Message): readonly Envelope<Message>[] {
  if (message.kind !== "Verify" || nodeOf(from) === node) return [];
  const { ballot, slot, digest } = message;
  const said = { ballot, slot, digest, signature: nothing };
  return [
    { to: from, message: { kind: "Verify", ...said } },
    { to: addressOf("learner", nodeOf(from)), message: { kind: "Accepted", ...said } },
  ];
}
