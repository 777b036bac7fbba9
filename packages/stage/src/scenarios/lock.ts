/**
 * A lock expires while its holder is paused. The storage either checks fencing tokens or does not. The lock service and
 * the storage are models, because only the conclusions of the clients matter here.
 */
import {
  addressOf,
  layouts,
  nodeOf,
  type Output as RoleOutput,
  type RoleMachine,
  type RoleStatus,
} from "@synod/protocol";
import type { Address } from "@synod/protocol";
import { showBytes } from "../trace/show.ts";
import { Stage } from "../stage.ts";
import type { Scenario, Trace } from "../trace/trace.ts";
import { value } from "./casts/basic.ts";
import { client } from "./casts/addresses.ts";

type Message =
  | { readonly kind: "Lock" }
  | { readonly kind: "Locked"; readonly token: number }
  /** Token 0 means that the client sends no token. */
  | { readonly kind: "Write"; readonly token: number; readonly value: Uint8Array }
  | { readonly kind: "Written" }
  | { readonly kind: "Refused"; readonly token: number; readonly highest: number };

const layout = layouts<Message>({
  Lock: {},
  Locked: { token: "integer" },
  Write: { token: "integer", value: "bytes" },
  Written: {},
  Refused: { token: "integer", highest: "integer" },
});

type Output = RoleOutput<Message, Message, never>;

/** The methods that neither of the two roles needs. */
abstract class Part implements RoleMachine<Message, Message, never> {
  abstract step(from: Address, message: Message, out: Output): void;
  abstract status(): RoleStatus;
  tick(): void {}
  flush(): void {}
  restore(): void {}
  checkpoint(): readonly Message[] {
    return [];
  }
}

const lockTicks = 10;

class LockService extends Part {
  #holder = 0;
  #token = 0;
  #ticksLeft = 0;

  step(from: Address, { kind }: Message, out: Output): void {
    if (kind !== "Lock" || this.#holder !== 0) return;
    this.#holder = nodeOf(from);
    this.#token += 1;
    this.#ticksLeft = lockTicks;
    out.send.push({ to: from, message: { kind: "Locked", token: this.#token } });
  }

  override tick(): void {
    this.#ticksLeft -= 1;
    if (this.#ticksLeft <= 0) this.#holder = 0;
  }

  status(): RoleStatus {
    return { is: this.#holder === 0 ? "lock is free" : `held by client ${this.#holder}`, token: this.#token };
  }
}

class Storage extends Part {
  readonly #checksTokens: boolean;
  #value = "";
  #writer = 0;
  #highest = 0;
  /** The overwritten value of a client that got the lock later. */
  #overwritten = "";

  constructor(checksTokens: boolean) {
    super();
    this.#checksTokens = checksTokens;
  }

  step(from: Address, message: Message, out: Output): void {
    if (message.kind !== "Write") return;
    const { token } = message;
    if (this.#checksTokens && token < this.#highest) {
      out.send.push({ to: from, message: { kind: "Refused", token, highest: this.#highest } });
      return;
    }
    // Without tokens, the storage cannot know the order of the holders. For the check, the number of the client stands
    // for that order.
    if (nodeOf(from) < this.#writer) this.#overwritten = this.#value;
    this.#highest = token;
    this.#writer = nodeOf(from);
    this.#value = showBytes(message.value);
    out.send.push({ to: from, message: { kind: "Written" } });
  }

  status(): RoleStatus {
    const lost = this.#overwritten === "" ? {} : { overwritten: this.#overwritten, writer: this.#writer };
    return { is: this.#value === "" ? "empty" : `holds ${this.#value}`, ...lost };
  }
}

const service = addressOf("server", 1);
const storage = addressOf("server", 2);

function lockScenario(name: string, title: string, summary: string, checksTokens: boolean): Scenario {
  const run = (): Trace => {
    const stage = new Stage<Message, Message, never>({ layout, asEntry: (message) => message, slotOf: () => 0 });
    stage.add(service, { create: () => new LockService() });
    stage.add(storage, { create: () => new Storage(checksTokens) });
    /** A client that has got the lock writes, with the token that came with it. */
    const write = (number: number, text: string): void => {
      const lock = stage.received.find(
        ({ to, message }) => to === client(number) && message.kind === "Locked",
      )?.message;
      if (lock?.kind !== "Locked") return;
      stage.post(client(number), storage, { kind: "Write", token: checksTokens ? lock.token : 0, value: value(text) });
    };
    stage.post(client(1), service, { kind: "Lock" });
    stage.at(3, () => stage.note("client 1 stands still, as in a long garbage collection"));
    stage.at(12, () => stage.note("the lock of client 1 has expired"));
    stage.at(13, () => stage.post(client(2), service, { kind: "Lock" }));
    // Messages that arrive at this time are handled first.
    stage.at(15, () => stage.at(15, () => write(2, "W")));
    stage.at(18, () => stage.note("client 1 goes on, and has noticed nothing"));
    stage.at(19, () => write(1, "V"));
    stage.run(21);
    const { messages, notes } = stage;
    return {
      protocol: "lock",
      scenario: name,
      messages,
      notes,
      outcome: { summary, chosen: [], learned: {}, answered: {} },
    };
  };
  return { protocol: "lock", name, title, run };
}

export const lockScenarios: readonly Scenario[] = [
  lockScenario(
    "with-tokens",
    "A client is paused until its lock has expired, and then writes: the storage refuses its old token",
    "The storage refuses client 1: its token is lower than that of client 2. W stays.",
    true,
  ),
  lockScenario(
    "without-tokens",
    "The same with a storage that does not check tokens",
    "Client 1 overwrites W while client 2 holds the lock. No lock service can prevent that.",
    false,
  ),
];
