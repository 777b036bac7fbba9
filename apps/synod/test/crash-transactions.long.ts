/**
 * Kills the process during transactions. Committed transactions must be complete, and the others must have no effect.
 */
import { expect, test } from "vitest";
import { newFolder, Program, upIn } from "./program.ts";

const perRound = 16;

/** The two keys of a transaction, which usually belong to different participants. */
function keysOf(round: number, index: number): readonly string[] {
  return [`one-${round}-${index}`, `other-${round}-${index}`];
}

/** Opens the transactions of a round, and returns their numbers. */
async function open(program: Program, round: number): Promise<readonly string[]> {
  const numbers: string[] = [];
  for (let index = 0; index < perRound; index++) {
    const number = (await program.ask("begin")).replace("(integer) ", "");
    for (const key of keysOf(round, index)) expect(await program.ask(`put ${number} ${key} ${key}`)).toBe("OK");
    numbers.push(number);
  }
  return numbers;
}

/** Reads a key. The key of an unfinished transaction is locked until its outcome is known. */
async function read(program: Program, key: string): Promise<string> {
  const reply = await program.ask(`get ${key}`);
  return reply.startsWith("(error) timeout") ? read(program, key) : reply;
}

/** The outcome of each transaction in an interrupted round, after these replies. */
async function check(program: Program, round: number, replies: readonly string[]): Promise<void> {
  for (let index = 0; index < perRound; index++) {
    const keys = keysOf(round, index);
    const found: string[] = [];
    for (const key of keys) found.push(await read(program, key));
    const nothing = keys.map(() => "(nil)");
    // The transaction after the answered ones was under way.
    if (index === replies.length) expect([keys, nothing]).toContainEqual(found);
    else expect(found).toEqual(replies[index] === "committed" ? keys : nothing);
  }
}

test.each(["commit", "two-phase"])("%s: kill -9 at random points of transactions", async (protocol) => {
  const data = newFolder();
  let last: { readonly round: number; readonly replies: readonly string[] } | undefined;
  for (let round = 1, interrupted = 0; interrupted < 2; round++) {
    const program = new Program(...upIn(data), "--protocol", protocol, "--no-strict");
    if (last !== undefined) await check(program, last.round, last.replies);
    const numbers = await open(program, round);
    program.send(`${numbers.map((number) => `commit ${number}`).join("\n")}\n`);
    await program.answered(1 + Math.floor(Math.random() * (perRound - 6)));
    expect((await program.signal("SIGKILL")).code).toBe("SIGKILL");
    const replies = program.rest();
    // A transaction is aborted if its participants were delayed for too long.
    expect(["committed", "aborted"]).toEqual(expect.arrayContaining([...replies]));
    expect(replies).toContain("committed");
    // If all transactions were answered before the signal, nothing was interrupted, and another round is needed.
    if (replies.length < perRound) interrupted++;
    last = { round, replies };
  }
  const program = new Program(...upIn(data), "--protocol", protocol, "--no-strict");
  if (last !== undefined) await check(program, last.round, last.replies);
  expect(await program.end()).toMatchObject({ code: 0 });
});
