/**
 * Primary-backup loses no acknowledged write while servers and the view server restart, as long as no server is cut
 * off.
 */
import { expect, test } from "vitest";
import { addressOf } from "../../src/address.ts";
import {
  configurationOf,
  Server,
  ViewServer,
  type Entry,
  type Message,
} from "../../src/commit/primary-backup/internal.ts";
import { Database } from "../../src/commit/primary-backup/database.ts";
import { limits } from "../../src/limits.ts";
import { client, CommitRoles } from "./world.ts";

const viewServer = addressOf("view-server", 1);
const primary = addressOf("server", 2);
const backup = addressOf("server", 3);
const key = Uint8Array.of(1);
/** Longer than any server waits for another. */
const long = 60;

class Play extends CommitRoles<Message, Entry> {
  #sequence = 0;

  /** Starts a primary with a backup. */
  constructor() {
    const configuration = configurationOf(3);
    super(["view-server", "server"], (role, node) =>
      role === "server" ? new Server(configuration, node) : new ViewServer(configuration),
    );
    this.ticks(long);
    expect([this.status("server", 2).is, this.status("server", 3).is]).toEqual(["primary", "backup"]);
  }

  put(value: number): void {
    this.#sequence += 1;
    const write = { key, value: Uint8Array.of(value), removed: false };
    this.post(client, primary, { kind: "Put", sequence: this.#sequence, ...write });
  }

  /** The value from the server that considers itself the primary. */
  get(): number | undefined {
    this.#sequence += 1;
    for (const to of [primary, backup]) this.post(client, to, { kind: "Get", sequence: this.#sequence, key });
    const replies = this.answers.filter((message) => message.kind === "GetReply");
    return replies.find(({ sequence }) => sequence === this.#sequence)?.value[0];
  }

  /** Writes a value while only the primary is up. */
  putAlone(value: number): void {
    for (const each of [viewServer, backup]) this.away.add(each);
    this.put(value);
    this.ticks(long);
    expect(this.answers.at(-1)).toMatchObject({ kind: "PutReply", sequence: this.#sequence });
  }
}

test("a backup that was down together with the view server gets all data before it replaces the primary", () => {
  const play = new Play();
  play.put(1);
  play.putAlone(2);
  play.restart("log", [viewServer, backup]);
  play.away.clear();
  // The view server gets a message from the backup before it gets one from the primary.
  play.post(backup, viewServer, { kind: "Ping", view: 0 });
  play.ticks(long);
  play.away.add(primary);
  play.ticks(long);
  expect([play.status("server", 3).is, play.get()]).toEqual(["primary", 2]);
});

test("a backup that is unknown to a new view server does not replace a restarting primary", () => {
  const play = new Play();
  play.put(1);
  play.putAlone(2);
  play.restart("log", [viewServer]);
  play.away.delete(viewServer);
  play.ticks(6);
  expect(play.status("view-server", 1)["acknowledged"]).toBe(true);
  play.restart("log", [primary, backup]);
  play.ticks(6);
  play.away.clear();
  play.ticks(long);
  expect(play.get()).toBe(2);
});

test("clients cannot read a value that the backup lacks, because it would be lost with the primary", () => {
  const play = new Play();
  play.put(1);
  play.loses = ({ to, message }) => to === backup && message.kind === "Forward";
  play.put(2);
  play.put(3);
  expect(play.get()).toBe(1);
  const view = Number(play.status("server", 2).view);
  play.post(backup, primary, { kind: "Forwarded", view, client, sequence: 2 });
  expect(play.get()).toBe(2);
  play.loses = () => false;
  play.ticks(10);
  expect(play.get()).toBe(3);
});

test("a server ignores a key that is too long", () => {
  const play = new Play();
  for (const sizeBytes of [1_000_000, limits.keyBytes + 1, limits.keyBytes])
    play.post(client, primary, { kind: "Get", sequence: sizeBytes, key: new Uint8Array(sizeBytes) });
  expect(play.answers).toMatchObject([{ kind: "GetReply", sequence: limits.keyBytes }]);
});

test("a full store takes a write that does not make it larger", () => {
  const database = new Database(1);
  const value = new Uint8Array(1000);
  database.write({ kind: "Forward", view: 1, client, sequence: 1, key, value, removed: false, version: 1 });
  const fits = (sizeBytes: number) => database.hasRoom({ key, value: new Uint8Array(sizeBytes) }, 1018);
  expect([0, 1000, 1001].map(fits)).toEqual([true, true, false]);
});
