/** Reads commands until there are no more, and answers each before it reads the next. */
import type { ClusterStatus } from "@synod/client";
import * as Effect from "effect/Effect";
import * as Option from "effect/Option";
import { ProgramError, ReaderGone, Refused } from "@synod/cli/failure";
import { LineError } from "./lines.ts";
import { complete, runLine, showJson, showStatus, showText, type Reply } from "@synod/client/internal/prompt";
import type { PromptCommands } from "./services.ts";
import type { Terminal } from "./terminal.ts";

/** The cluster that is used: one in this process, or one elsewhere. */
export interface CommandTarget {
  /** @param quit called when no further line must be read */
  openCommands(quit: () => void): PromptCommands;
  status(): Promise<ClusterStatus>;
}

export interface ReplyOptions {
  /** Print each reply as a JSON object. */
  readonly json: boolean;
  /** Whether to stop at the first command that fails. By default a script does, because later lines rely on earlier ones. */
  readonly strict: Option.Option<boolean>;
}

/**
 * Runs a session. A signal from outside ends it at once: the running command is not answered, and may or may not have
 * taken effect. Ctrl-C at a terminal only cancels the running command.
 */
export function runCommands(
  target: CommandTarget,
  terminal: Terminal,
  options: ReplyOptions,
): Effect.Effect<void, ProgramError | ReaderGone | Refused> {
  return Effect.callback((resume, stop) => {
    takeCommands(target, terminal, options, stop).then(
      () => resume(Effect.void),
      (failure: unknown) => {
        const known = failure instanceof ProgramError || failure instanceof ReaderGone || failure instanceof Refused;
        resume(known ? Effect.fail(failure) : Effect.die(failure));
      },
    );
  });
}

async function takeCommands(
  target: CommandTarget,
  terminal: Terminal,
  { json, strict }: ReplyOptions,
  stop: AbortSignal,
): Promise<void> {
  let quitting = false;
  const prompt = target.openCommands(() => void (quitting = true));
  const left = new AbortController();
  const leave = (): void => {
    left.abort();
    prompt.close();
    terminal.close();
  };
  /** Cancels the running command. Before the first prompt there is none, so it ends the session. */
  let cancel = leave;
  const lines = terminal.lines({
    interrupt: () => cancel(),
    leave,
    leaving: prompt.quitting,
    complete: (line) => complete(prompt.commands, line, prompt.keysFrom),
  });
  const stopped = AbortSignal.any([stop, left.signal]);
  if (terminal.interactive && !json) {
    const status = await target.status();
    const hint = `${prompt.hint(Math.max(1, status.leader))}\nhelp lists all commands, quit ${prompt.quitting}.`;
    await terminal.reply(`\n${showStatus(status)}\n\n${hint}`);
  }
  terminal.prompt();
  const isStrict = Option.getOrElse(strict, () => terminal.isScript);
  let number = 0;
  let hasFailed = false;
  for await (const line of lines) {
    number += 1;
    const cancelled = new AbortController();
    cancel = () => cancelled.abort();
    const reply = await answer(prompt, line, cancelled.signal);
    if (stopped.aborted) return;
    if (reply !== undefined) await terminal.reply(json ? showJson(reply) : showText(reply));
    if (quitting) break;
    hasFailed ||= reply !== undefined && "refusal" in reply;
    if (hasFailed && isStrict) {
      terminal.notice(`line ${number} has failed, so no further lines are read`);
      break;
    }
    terminal.prompt();
  }
  prompt.close();
  if (hasFailed && (isStrict || terminal.isScript)) throw new Refused();
}

async function answer(
  prompt: PromptCommands,
  line: string | LineError,
  signal: AbortSignal,
): Promise<Reply | undefined> {
  if (line instanceof LineError) return { refusal: line.message };
  const cancelled = new Promise<Reply>((resolve) => {
    const refusal = "cancelled: the command may still take effect";
    // A client that supports the signal reports at once whether anything was sent. Other commands are not waited for.
    signal.addEventListener("abort", () => setImmediate(resolve, { refusal }), { once: true });
  });
  return Promise.race([runLine(prompt.commands, line, { signal }), cancelled]);
}
