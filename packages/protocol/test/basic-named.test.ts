/** Many decrees at the same time. Each is chosen independently, and all are stored. */
import { expect, test } from "vitest";
import { addressOf, nodeOf, roleOf, type Address } from "../src/address.ts";
import { NamedRole, type NamedEntry, type NamedMessage, type NamedOptions } from "../src/basic/internal.ts";
import { definition } from "../src/basic/definition.ts";
import { limits, tickMilliseconds } from "../src/limits.ts";
import { newOutput } from "../src/output.ts";
import { majority } from "../src/quorum.ts";

const client = addressOf("client", 9);
const bytes = (text: string): Uint8Array => Uint8Array.from(text, (letter) => letter.charCodeAt(0));
const text = (value: Uint8Array): string => String.fromCharCode(...value);

/** Three nodes. All messages arrive, in order. */
class Town {
  readonly answers: string[] = [];
  readonly persisted = new Map<Address, NamedEntry[]>();
  readonly #roles = new Map<Address, NamedRole>();
  readonly #sent: { readonly from: Address; readonly to: Address; readonly message: NamedMessage }[] = [];

  constructor(changes: Partial<NamedOptions> = {}) {
    for (const role of ["proposer", "acceptor", "learner"] as const) {
      for (const node of [1, 2, 3]) {
        const options = { role, node, quorums: majority(3), retryTicks: 5, random: () => 0.5, ...changes };
        this.#roles.set(addressOf(role, node), new NamedRole(options));
      }
    }
  }

  role(address: Address): NamedRole {
    const role = this.#roles.get(address);
    if (role === undefined) throw new Error(`no role at ${address}`);
    return role;
  }

  post(to: Address, message: NamedMessage): void {
    this.#sent.push({ from: client, to, message });
    for (let next = this.#sent.shift(); next !== undefined; next = this.#sent.shift()) this.#deliver(next);
  }

  propose(node: number, name: string, value: string): void {
    this.post(addressOf("learner", node), { kind: "Inquire", name: bytes(name) });
    this.post(addressOf("proposer", node), { kind: "Request", name: bytes(name), value: bytes(value) });
  }

  #deliver({ from, to, message }: { readonly from: Address; readonly to: Address; readonly message: NamedMessage }) {
    if (roleOf(to) === "client") {
      this.answers.push(`${text(message.name)}: ${message.kind === "Response" ? text(message.value) : message.kind}`);
      return;
    }
    const out = newOutput<NamedMessage, NamedEntry, never>();
    this.role(to).step(from, message, out);
    this.persisted.set(to, [...(this.persisted.get(to) ?? []), ...out.persist]);
    for (const envelope of [...out.send, ...out.sendAfterPersist]) this.#sent.push({ from: to, ...envelope });
  }
}

test("each name has its own decree, which keeps its first value", () => {
  const town = new Town();
  town.propose(1, "color", "red");
  town.propose(2, "shape", "round");
  town.propose(3, "color", "blue");
  expect(new Set(town.answers)).toEqual(new Set(["color: red", "shape: round"]));
  expect(town.answers.filter((answer) => answer === "color: red").length).toBeGreaterThanOrEqual(2);
});

test("a learner asks each proposer once for a decree that nobody proposes, and again only if a client asks again", () => {
  const learner = new Town().role(addressOf("learner", 1));
  const askedProposers = (): readonly number[] => {
    const out = newOutput<NamedMessage, NamedEntry, never>();
    learner.step(client, { kind: "Inquire", name: bytes("color") }, out);
    for (let tick = 0; tick < 1000; tick++) learner.tick(out);
    return out.send.flatMap(({ to }) => (roleOf(to) === "proposer" ? [nodeOf(to)] : []));
  };
  expect([...askedProposers(), ...askedProposers()]).toEqual([1, 2, 3, 1, 2, 3]);
  expect(learner.status()).toMatchObject({ awake: 0 });
});

test("a role has all its decrees after a restart from its log or a checkpoint", () => {
  const town = new Town();
  town.propose(1, "color", "red");
  town.propose(2, "shape", "round");
  const address = addressOf("acceptor", 2);
  const options = { role: roleOf(address) as "acceptor", node: nodeOf(address), quorums: majority(3) };
  const again = (entries: readonly NamedEntry[]): NamedRole => {
    const role = new NamedRole({ ...options, retryTicks: 5, random: () => 0.5 });
    for (const entry of entries) role.restore(entry);
    return role;
  };
  const { persisted } = town;
  const restored = again(persisted.get(address) ?? []);
  expect(restored.checkpoint()).toEqual(town.role(address).checkpoint());
  expect(again(restored.checkpoint()).checkpoint()).toEqual(restored.checkpoint());
  expect(restored.checkpoint().map(({ name }) => text(name))).toEqual(["color", "shape"]);
});

test("a new log entry allows older segments to be deleted", () => {
  const acceptor = new NamedRole({ role: "acceptor", node: 1, quorums: majority(3), retryTicks: 5, random: () => 0 });
  const out = newOutput<NamedMessage, NamedEntry, never>();
  acceptor.tick(out);
  expect(out.trimThrough).toBe(0);
  acceptor.step(addressOf("proposer", 1), { kind: "Prepare", name: bytes("a"), ballot: 1 }, out);
  expect(out.trimThrough).toBe(1);
});

test.each([
  ["decrees", { decrees: 2, decreeBytes: 1000 }, ["a: 1", "b: 2", "c: Full"]],
  ["bytes", { decrees: 10, decreeBytes: 5 }, ["a: 1", "b: 2", "c: Full"]],
])("a node refuses new decrees above its limit of %s", (_, bounds, expected) => {
  const town = new Town({ limits: { keyBytes: 10, storedBytes: 10, ...bounds } });
  for (const [index, name] of ["a", "b", "c"].entries()) town.propose(1, name, String(index + 1));
  expect([...new Set(town.answers)]).toEqual(expected);
  // Existing decrees are still answered.
  town.propose(1, "a", "9");
  expect(town.answers.at(-1)).toBe("a: 1");
});

test("a name or a value that is too long is refused", () => {
  const town = new Town({ limits: { keyBytes: 3, storedBytes: 3, decrees: 10, decreeBytes: 1000 } });
  town.propose(1, "long", "x");
  town.propose(1, "a", "long");
  expect(town.answers).toContain("a: Full");
  expect(town.answers).toContain("long: Full");
});

test("only undecided decrees cost work in each tick", () => {
  const town = new Town();
  town.propose(1, "color", "red");
  const proposer = town.role(addressOf("proposer", 1));
  expect(proposer.status()["awake"]).toBe(1);
  proposer.tick(newOutput());
  expect(proposer.status()["awake"]).toBe(0);
});

test("a name with more bytes than a call may have arguments is refused", () => {
  const name = new Uint8Array(1_000_000);
  const out = newOutput<NamedMessage, NamedEntry, never>();
  new Town().role(addressOf("learner", 1)).step(client, { kind: "Inquire", name }, out);
  expect(out.send.map(({ message }) => message.kind)).toEqual(["Full"]);
});

const unused = (): never => expect.unreachable();
const context = { node: 1, random: () => 0, clock: unused, digest: unused, newInterference: unused };

test.each([
  { role: "learner", kind: "Inquire", sizeBytes: 0, waitMs: 5000 },
  { role: "proposer", kind: "Prepare", sizeBytes: limits.storedBytes, waitMs: 1000 },
  { role: "proposer", kind: "Accept", sizeBytes: 1, waitMs: 1000 },
  { role: "proposer", kind: "Accept", sizeBytes: limits.storedBytes, waitMs: 5000 },
] as const)("a cluster repeats $kind for $sizeBytes bytes after $waitMs ms", ({ role, kind, sizeBytes, waitMs }) => {
  const machine = definition.newRole(role, { nodes: [1, 2, 3], quorums: majority(3) }, context);
  const name = bytes("a");
  machine.step(client, { kind: "Request", name, value: new Uint8Array(sizeBytes) }, newOutput());
  machine.step(client, { kind: "Inquire", name }, newOutput());
  const promise = { kind: "Promised", name, ballot: 1, acceptedBallot: 0, acceptedValue: bytes("") } as const;
  if (kind === "Accept") for (const node of [1, 2]) machine.step(addressOf("acceptor", node), promise, newOutput());
  const out = newOutput<NamedMessage, NamedEntry, never>();
  const sent = () => new Set([...out.send, ...out.sendAfterPersist].map(({ message }) => message.kind));
  for (let tick = 1; tick < waitMs / tickMilliseconds; tick++) machine.tick(out);
  expect(sent()).toEqual(new Set());
  machine.tick(out);
  expect(sent()).toEqual(new Set([kind]));
});
