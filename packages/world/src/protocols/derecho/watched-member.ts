/** Wraps a member, and reports which messages it accepts from clients, and which of these it refuses later. */
import type { Address, Random } from "@synod/protocol";
import type * as derecho from "@synod/protocol/internal/derecho";
import { ReaderOfHalfWrittenRows } from "./half-written-rows.ts";

export interface MemberSeen {
  /** Called when a row is seen half written. */
  readonly isHalf: () => void;
  /** The member is responsible for a plain message from now on. */
  readonly takes: (message: derecho.Publish) => void;
  /** The member tells a client that it will not deliver a request or plain message that it had taken. */
  readonly givesBack: (client: Address, sequence: number) => void;
}

export class WatchedMember extends ReaderOfHalfWrittenRows {
  readonly #seen: MemberSeen;

  constructor(configuration: derecho.Configuration, node: number, random: Random, seen: MemberSeen) {
    super(configuration, node, random, seen.isHalf);
    this.#seen = seen;
  }

  /** A message that the member does not accept is refused immediately. */
  override step(from: Address, message: derecho.Message, out: derecho.Output): void {
    const sent = out.send.length;
    super.step(from, message, out);
    if (message.kind !== "Publish") this.#see(out, sent);
    else if (out.send.length === sent) this.#seen.takes(message);
  }

  override tick(out: derecho.Output): void {
    const sent = out.send.length;
    super.tick(out);
    this.#see(out, sent);
  }

  override flush(out: derecho.Output): void {
    const sent = out.send.length;
    super.flush(out);
    this.#see(out, sent);
  }

  #see({ send }: derecho.Output, sent: number): void {
    for (let index = sent; index < send.length; index++) {
      const { to, message } = send[index] ?? {};
      if (to === undefined || (message?.kind !== "Redirect" && message?.kind !== "NoQuorum")) continue;
      this.#seen.givesBack(to, message.sequence);
    }
  }
}
