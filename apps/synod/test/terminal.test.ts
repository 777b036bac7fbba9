/**
 * Tests the keys at the prompt, with a simulated terminal.
 */
import { withHelp } from "@synod/client/internal/prompt";
import * as Effect from "effect/Effect";
import * as Option from "effect/Option";
import { PassThrough } from "node:stream";
import { expect, onTestFinished, test } from "vitest";
import { runCommands } from "../src/shell/conversation.ts";
import { openPrompt } from "../src/shell/terminal.ts";

/** A running prompt. The command `wait` is never answered, and `slow` by `answerSlow`. */
async function begin() {
  const stdin = new PassThrough();
  const stdout = new PassThrough();
  let shown = "";
  const lines: string[] = [];
  const slow = Promise.withResolvers<undefined>();
  stdout.setEncoding("utf8").on("data", (text: string) => (shown += text));
  const command = (name: string, run: (words: readonly string[]) => Promise<undefined>) => ({
    [name]: { usage: `${name} KEY`, help: "", words: 1, optional: 1, endsWithText: true, run },
  });
  const commands = withHelp({
    ...command("say", async ([text = ""]) => void lines.push(text)),
    ...command("wait", () => new Promise(() => undefined)),
    ...command("slow", () => slow.promise),
  });
  const promptCommands = {
    commands,
    hint: () => "",
    quitting: "ends the test",
    keysFrom: async () => ["key"],
    close: () => undefined,
  };
  const target = {
    openCommands: () => promptCommands,
    status: async () => ({ leader: 1, roles: [], sentMessages: 0 }),
  };
  const terminal = openPrompt({ stdin, stdout, stderr: stdout });
  const ended = Effect.runPromise(runCommands(target, terminal, { json: false, strict: Option.none() }));
  onTestFinished(() => terminal.close());
  /** Presses keys one after the other, and waits for the output. */
  const press = async (keys: readonly (string | Uint8Array)[], result: RegExp): Promise<void> => {
    shown = "";
    for (const key of keys) stdin.write(key);
    await expect.poll(() => shown).toMatch(result);
  };
  await expect.poll(() => shown).toMatch(prompt);
  return { lines, ended, press, answerSlow: () => slow.resolve(undefined) };
}

const prompt = /synod> [^\n]*$/;
const interrupt = "\x03";

test("Ctrl-C cancels the typed line", async () => {
  const { lines, press } = await begin();
  await press(["say a", interrupt], /say a\^C\n.*synod> /);
  await press(["say b", "\r"], /OK\n.*synod> /);
  expect(lines).toEqual(["b"]);
});

test("Ctrl-C cancels the running command", async () => {
  const { lines, press } = await begin();
  await press(["wait", "\r"], /\n/);
  await press([interrupt], /\(error\) cancelled: the command may still take effect\n.*synod> /);
  await press(["say b", "\r"], /OK\n.*synod> /);
  expect(lines).toEqual(["b"]);
});

test("a second Ctrl-C at an empty line ends the prompt", async () => {
  const { ended, press } = await begin();
  await press([interrupt], /quit, or Ctrl-C once more, ends the test\n.*synod> /);
  await press(["say a", "\r"], /OK\n.*synod> /);
  await press([interrupt], /once more.*\n.*synod> /);
  await press(["say", interrupt], /\^C\n.*synod> /);
  await press([interrupt], /once more.*\n.*synod> /);
  await press([interrupt], /\n/);
  await ended;
});

test("Tab completes the typed word, and pasted tabs remain", async () => {
  const { lines, press } = await begin();
  await press(["sa", "\t", "k", "\t"], /say key/);
  await press(["\r"], /OK\n.*synod> /);
  await press(["say k\tx\r"], /OK\n.*synod> /);
  expect(lines).toEqual(["key", "k\tx"]);
});

test("a line that is half typed when a reply arrives stays in order", async () => {
  const { lines, press, answerSlow } = await begin();
  await press(["slow\r", "say first "], /first/);
  answerSlow();
  await press([], /OK\n.*synod> /);
  await press(["second\r"], /OK\n/);
  expect(lines).toEqual(["first second"]);
});

test("3,000 pasted lines all run, wherever the terminal splits them", async () => {
  const { lines, press } = await begin();
  const texts = Array.from({ length: 3000 }, (_, index) => `number ${index}`);
  const pasted = texts.map((text) => `say ${text}\r`).join("");
  for (let at = 0; at < pasted.length; at += 20_011) await press([pasted.slice(at, at + 20_011)], /OK\n/);
  await expect.poll(() => lines.length).toBe(texts.length);
  expect(lines).toEqual(texts);
});

test("Ctrl-C cancels a pasted command, and drops the lines behind it", async () => {
  const { lines, press } = await begin();
  await press(["say a\rwait\rsay b\rsay c\r"], /OK\n.*synod> /);
  await press([interrupt], /dropped the next 2 lines\n\(error\) cancelled: .*\n.*synod> /);
  await press(["say d\r"], /OK\n/);
  expect(lines).toEqual(["a", "d"]);
});

test("Ctrl-D ends the prompt after the lines that were entered before it", async () => {
  const { lines, ended, press } = await begin();
  await press(["say a\rsay b\r\x04"], /OK\n/);
  await ended;
  expect(lines).toEqual(["a", "b"]);
});

test("only Enter ends a line", async () => {
  const { lines, press } = await begin();
  await press(["say a\u2028say b\u2029c\r"], /OK\n/);
  await press(["\x1b[A", "say d\r"], /OK\n/);
  expect(lines).toEqual(["a\u2028say b\u2029c", "d"]);
});

test("a line with invalid UTF-8 is refused, and the replacement character itself is not", async () => {
  const { lines, press } = await begin();
  await press([Buffer.from("say café x\r", "latin1")], /\(error\) the line is not UTF-8/);
  await press(["say \ufffd\r"], /OK\n/);
  expect(lines).toEqual(["\ufffd"]);
});

test("Ctrl-C right behind pasted lines drops them, and does not end the prompt", async () => {
  const { lines, press } = await begin();
  await press([`say a\r${interrupt}`], /dropped the next line\n.*synod> /);
  await press(["say b\r"], /OK\n/);
  expect(lines).toEqual(["b"]);
});
