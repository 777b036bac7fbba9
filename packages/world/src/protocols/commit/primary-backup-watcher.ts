/** Reports to a checker which server answers clients as the primary, and in which view. */
import { showAddress, type Address } from "@synod/protocol";
import type * as commit from "@synod/protocol/internal/commit";
import type { Watcher } from "../../protocol.ts";
import type { Tally } from "../../base/tally.ts";
import type { Report } from "../../base/violation.ts";

export class PrimaryBackupWatcher implements Watcher<commit.primaryBackup.Message, commit.primaryBackup.Entry, never> {
  readonly #report: Report;
  readonly #reached: Tally;
  readonly #lives = new Set<Address>();
  /** The server that has answered in the latest view so far. */
  #latest: { readonly view: number; readonly server: Address } = { view: 0, server: 0 };

  constructor(report: Report, reached: Tally) {
    this.#report = report;
    this.#reached = reached;
  }

  begins(address: Address): void {
    if (this.#lives.has(address)) this.#reached.count("restarts");
    this.#lives.add(address);
  }

  recovered(): void {}

  began(): void {}

  sent(from: Address, _to: Address, message: commit.primaryBackup.Message): void {
    switch (message.kind) {
      case "PutReply":
      case "GetReply":
        return this.#serves(from, message.view);
      case "NotPrimary":
        return this.#reached.count("redirects");
      case "Transfer":
        return this.#reached.count("transfers");
      default:
        return;
    }
  }

  durable(_address: Address, { kind }: commit.primaryBackup.Entry): void {
    if (kind === "View") this.#reached.count("views");
  }

  delivered(): void {}

  poweredOff(): void {
    this.#reached.count("power-failures");
  }

  failed(_endpoint: Address, reason: string): void {
    this.#reached.count(`storage-${reason}`);
  }

  /** After a primary has answered a client, no primary of an earlier view may answer. */
  #serves(server: Address, view: number): void {
    const { view: latest, server: other } = this.#latest;
    if (view >= latest) {
      this.#latest = { view, server };
      return;
    }
    const who = `${showAddress(server)} answers a client as the primary of view ${view}`;
    this.#report("split-brain", `${who}, after ${showAddress(other)} did as that of view ${latest}`);
  }
}
