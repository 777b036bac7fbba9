/** A client of etcd's protocol. It uses one node at a time, and goes to another one after an error. */
import type { Randomness } from "@synod/world/internal";
import type { Operation } from "@synod/world/internal";
import { setTimeout as pause } from "node:timers/promises";
import type { SecureContext } from "node:tls";
import type { Request, Result } from "../history.ts";
import type { Recorder } from "../recorder.ts";
import { Connection, type CallOptions } from "./connection.ts";
import type { Fields, Message } from "./protobuf.ts";
import { only, perform, resultOf } from "./results.ts";

export interface Servers {
  /** The addresses at which nodes may run now. */
  readonly addresses: () => readonly string[];
  /** Undefined for plain text. */
  readonly tls: SecureContext | undefined;
}

export interface ClientContext {
  readonly servers: Servers;
  readonly recorder: Recorder;
  readonly randomness: Randomness;
  readonly name: string;
}

/** After this time, a client stops waiting, and does not know whether its call took effect. */
export const deadlineMs = 3000;
/** A token is used on all nodes, but not for longer than this. */
const tokenMs = 120_000;
const retryMs = 100;

export function passwordOf(user: string): string {
  return `password of ${user}`;
}

export async function logIn(connection: Connection, user: string, password = passwordOf(user)): Promise<string> {
  return only(
    await connection.call("etcdserverpb.Auth/Authenticate", { 1: user, 2: password }, { deadlineMs: 7000 }),
  ).text(2);
}

export class EtcdClient implements Disposable {
  readonly #context: ClientContext;
  readonly #user: string;
  #connection: Connection | undefined;
  #login: { readonly token: string; readonly until: number } | undefined;

  constructor(context: ClientContext, user: string) {
    this.#context = context;
    this.#user = user;
  }

  get who(): string {
    return `${this.#context.name} at ${this.#connection?.address ?? "no node"}`;
  }

  /** Makes a call, and records it. */
  async ask(request: Request, options?: Partial<CallOptions>): Promise<Result> {
    const { recorder, randomness } = this.#context;
    const needsLeader = randomness.chance(0.3);
    const session = await this.connect().catch(resultOf);
    const result = await recorder.call(this.who, request, async () =>
      "kind" in session
        ? { kind: "failed", error: "no connection" }
        : perform(request, (method, fields) =>
            session.connection.call(method, fields, { deadlineMs, needsLeader, token: session.token, ...options }),
          ).catch(resultOf),
    );
    if ("error" in result) await this.moveOn();
    else if (randomness.chance(0.005)) this[Symbol.dispose]();
    return result;
  }

  run(operation: Operation): Promise<Result> {
    return this.ask({ kind: "operation", operation });
  }

  /** Makes a call that is not part of the history. Rejects with CallFailed. */
  async call(method: string, request: Fields): Promise<readonly Message[]> {
    const { connection, token } = await this.connect();
    return connection.call(method, request, { deadlineMs, token });
  }

  /** Rejects with CallFailed. */
  async connect(): Promise<{ readonly connection: Connection; readonly token: string }> {
    const { servers, randomness } = this.#context;
    if (this.#connection?.isOpen !== true)
      this.#connection = await Connection.open(randomness.pick(servers.addresses()), servers.tls);
    const connection = this.#connection;
    if (this.#login === undefined || this.#login.until < performance.now()) {
      this.#login = { token: await logIn(connection, this.#user), until: performance.now() + tokenMs };
    }
    return { connection, token: this.#login.token };
  }

  /** Leaves the node after an error. */
  async moveOn(): Promise<void> {
    this[Symbol.dispose]();
    await pause(retryMs);
  }

  [Symbol.dispose](): void {
    this.#connection?.close();
    this.#connection = undefined;
  }
}
