/**
 * A client whose processes end and are replaced by new ones. Clients that hold locks and clients that watch keys are
 * based on it.
 */
import type { Access, Address, ServiceMessage } from "@synod/protocol";
import type { SessionOptions } from "@synod/client";
import type { HostedActor } from "@synod/driver";
import type { Caller, CallerSurroundings } from "../../protocol.ts";
import { ClientProcess } from "./client-process.ts";

export interface ProcessCallerOptions {
  readonly surroundings: CallerSurroundings<ServiceMessage>;
  readonly access: Access;
  readonly askReplica: SessionOptions["askReplica"];
}

export abstract class ProcessCaller implements Caller<ServiceMessage>, HostedActor<ServiceMessage> {
  protected readonly surroundings: CallerSurroundings<ServiceMessage>;
  protected process: ClientProcess;
  protected isFinishing = false;
  readonly #options: ProcessCallerOptions;
  #processes = 0;

  constructor(options: ProcessCallerOptions) {
    this.#options = options;
    this.surroundings = options.surroundings;
    this.process = this.#newProcess(options.surroundings.address);
  }

  abstract get satisfied(): boolean;
  abstract get waitsFor(): string;
  abstract begin(): void;

  finish(): void {
    this.isFinishing = true;
  }

  /** The client itself receives all messages, and passes them to its present process. */
  get resident(): HostedActor<ServiceMessage> {
    return this;
  }

  post(from: Address, message: ServiceMessage): void {
    this.process.post(from, message);
  }

  get busy(): boolean {
    return this.process.busy;
  }

  turn(): void {
    this.process.turn();
  }

  tick(): void {
    this.process.tick();
  }

  protected get name(): string {
    return `client ${this.#options.surroundings.address} in process ${this.#processes}`;
  }

  /** Runs an action after some time, unless the process has ended by then. */
  protected after(milliseconds: number, action: () => void): void {
    const { process } = this;
    this.surroundings.after(milliseconds * 1000, () => {
      if (!process.isOver) action();
    });
  }

  /** Ends the process without a message to anybody, and begins a new one. */
  protected startAnew(): void {
    this.process.end();
    this.process = this.#newProcess(this.surroundings.move());
  }

  #newProcess(address: Address): ClientProcess {
    this.#processes += 1;
    return new ClientProcess({ ...this.#options, address, number: this.#processes });
  }
}
