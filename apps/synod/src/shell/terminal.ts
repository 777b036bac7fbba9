/**
 * Reads commands from a person at a terminal, with a prompt, or from a program at a pipe, which gets only replies.
 * Notices go to stderr in both cases.
 */
import { fstatSync } from "node:fs";
import { createInterface, type Interface } from "node:readline";
import { Readable } from "node:stream";
import { outputError } from "@synod/cli/output";
import { visibleData, visibleLines, type Completion } from "@synod/client/internal/prompt";
import { EnteredLines } from "./entered-lines.ts";
import { readLines, LineError } from "./lines.ts";

/** The reactions to keys at a terminal. */
export interface Keys {
  /** Ctrl-C while a command is running. */
  interrupt(): void;
  /** A second Ctrl-C, when there is no line and no command to cancel. */
  leave(): void;
  /** Describes the effect of `leave`, such as "stops the cluster". */
  readonly leaving: string;
  /** Tab. @param line the text before the cursor */
  complete(line: string): Promise<Completion>;
}

export interface Terminal {
  /** Whether a person types the input and sees the output at a terminal. */
  readonly interactive: boolean;
  /** Whether the input comes from a pipe or a file. In `synod up | tee LOG`, a person still types it. */
  readonly isScript: boolean;
  /** All lines of the input. Nothing is read before this is called. */
  lines(keys: Keys): AsyncIterable<string | LineError>;
  /** Asks for the next line. */
  prompt(): void;
  /**
   * Writes a reply: unchanged for a program, with escaped control characters for a person. Waits for a slow reader.
   * Rejects with ProgramError or ReaderGone.
   */
  reply(reply: string | Uint8Array): Promise<void>;
  /** Shows a notice that is not a reply. */
  notice(text: string): void;
  close(): void;
}

const ignore = (): void => undefined;

export function openTerminal(): Terminal {
  // Without a listener, an error of stdout would end the process. Errors are reported to `reply`.
  if (!process.stdout.listeners("error").includes(ignore)) process.stdout.on("error", ignore);
  return process.stdin.isTTY && process.stdout.isTTY ? openPrompt() : openPipe();
}

/** The streams of a terminal. */
export interface Screen {
  readonly stdin: NodeJS.ReadableStream;
  readonly stdout: NodeJS.WritableStream;
  readonly stderr: NodeJS.WritableStream;
}

export function openPrompt({ stdin, stdout, stderr }: Screen = process): Terminal {
  let input: Interface | undefined;
  let asking = false;
  /** Whether a command runs, or the first prompt is still to come. Lines that are entered meanwhile wait. */
  let isBusy = true;
  const prompt = (): void => {
    asking = true;
    isBusy = false;
    // The cursor stays where it is, because a part of the next line may have arrived already.
    input?.prompt(true);
  };
  const notice = (text: string): void => {
    if (asking) stdout.write("\r\x1b[K");
    stderr.write(`${visibleLines(text)}\n`);
    if (asking) input?.prompt(true);
  };
  return {
    interactive: true,
    isScript: false,
    lines(keys) {
      // If text follows a tab, the text was pasted, so the tab is kept.
      let isPasted = false;
      stdin.on("data", (chunk: string | Uint8Array) => (isPasted = /\t[^]/.test(String(chunk))));
      const entered = new EnteredLines(stdin);
      const opened = createInterface({
        input: stdin,
        output: stdout,
        terminal: true,
        prompt: "synod> ",
        completer: (line: string, done: (failure: null, completion: [string[], string]) => void) => {
          if (isPasted) done(null, [["\t"], ""]);
          else void keys.complete(line).then(({ choices, typed }) => done(null, [[...choices], typed]));
        },
      });
      input = opened;
      let isWarned = false;
      opened.on("SIGINT", () => {
        const dropped = entered.drop();
        if (dropped > 0) notice(`Ctrl-C has dropped the ${dropped === 1 ? "next line" : `next ${dropped} lines`}`);
        if (isBusy) return keys.interrupt();
        if (dropped > 0) return prompt();
        if (opened.line === "" && isWarned) return keys.leave();
        isWarned = opened.line === "";
        if (!isWarned) return cancelLine(opened, stdout);
        notice(`quit, or Ctrl-C once more, ${keys.leaving}`);
      });
      opened.on("line", () => {
        asking = false;
        isWarned = false;
      });
      opened.once("close", () => (input = undefined));
      return entered.read(opened, () => {
        asking = false;
        isBusy = true;
      });
    },
    prompt,
    reply: (reply) => write(visibleData(reply), stdout),
    notice,
    close() {
      input?.close();
      if (asking) stdout.write("\n");
      asking = false;
    },
  };
}

/** Leaves the cancelled line visible, as a shell does, and begins a new one below it. */
function cancelLine(input: Interface, output: NodeJS.WritableStream): void {
  const { line } = input;
  // Empties the line like a person would: moves to its beginning, and deletes everything after the cursor.
  input.write(null, { ctrl: true, name: "a" });
  input.write(null, { ctrl: true, name: "k" });
  output.write(`${line}^C\n`);
  input.prompt();
}

function openPipe(): Terminal {
  return {
    interactive: false,
    isScript: !process.stdin.isTTY,
    // Node reads a folder as an empty input.
    lines: () =>
      fstatSync(0).isDirectory()
        ? Readable.from([new LineError("standard input is a folder: name a file in it")])
        : readLines(process.stdin),
    prompt: () => undefined,
    reply: (reply) => write(reply, process.stdout),
    notice: (text) => void process.stderr.write(`${visibleLines(text)}\n`),
    close: () => void process.stdin.destroy(),
  };
}

function write(reply: string | Uint8Array, output: NodeJS.WritableStream): Promise<void> {
  const line = typeof reply === "string" ? `${reply}\n` : Buffer.concat([reply, Buffer.from("\n")]);
  return new Promise((resolve, reject) => {
    output.write(line, (failure) => {
      if (failure) reject(outputError(failure));
      else resolve();
    });
  });
}
