/**
 * Commands such as `synod get KEY`, for a cluster whose nodes run elsewhere, and `synod connect`, which opens a prompt.
 */
import type { LockToken, RemoteCluster } from "@synod/client";
import * as Effect from "effect/Effect";
import * as Argument from "effect/cli/Argument";
import * as Command from "effect/cli/Command";
import * as Flag from "effect/cli/Flag";
import { json, plainFlag, replies, wholeNumber } from "@synod/cli/command-line";
import { attempt, failWith } from "@synod/cli/failure";
import { heldLock, ifHeld } from "../lock/held-lock.ts";
import { print, write } from "@synod/cli/output";
import { pathArgument } from "@synod/cli/path-flag";
import { runCommands } from "../shell/conversation.ts";
import {
  checkWords,
  commandsOf,
  entriesVerb,
  keysOf,
  runWords,
  showJson,
  showText,
  sendVerb,
  MemberClients,
  revisionVerbs,
  storeVerbs,
  withMessages,
  type ShellCommand,
  type Verb,
} from "@synod/client/internal/prompt";
import type { PromptCommands } from "../shell/services.ts";
import { openTerminal } from "../shell/terminal.ts";
import { cancellable } from "../connection/cancellable.ts";
import { messagesCommand } from "./messages.ts";
import { explained, place, reach, refuse, type Place } from "../connection/reach.ts";
import { readLastWord } from "./standard-input.ts";
import { clusterVerbs } from "./verbs.ts";
import { watchCommand } from "./watch.ts";

interface Asked extends Place {
  readonly words: readonly string[];
  readonly json: boolean;
  readonly staleMs: number;
  /** Print only the bytes of the value, without a newline. */
  readonly raw?: boolean;
  /** Write only while the surrounding `synod lock` has its lock. */
  readonly lock?: boolean;
}

/** Runs one command of the prompt as a command of the program. stdout gets only the answer or JSON. */
const runOnce = Effect.fnUntraced(
  function* <Client>(
    name: string,
    verb: Verb<Client>,
    { words, staleMs, json: asJson, raw: isRaw = false, lock: needsLock = false, ...flags }: Asked,
    clientOf: (cluster: RemoteCluster) => Client,
  ) {
    const asked = Effect.gen(function* () {
      const given = yield* attempt(async () => {
        const lock = needsLock ? heldLock() : undefined;
        const read = await readLastWord(verb, words);
        checkWords(verb, name, read.words, read);
        return { ...read, lock };
      });
      const cluster = yield* reach(flags);
      const command: ShellCommand = {
        ...verb,
        run: (typed, asking) => explained(cluster, verb.run(clientOf(cluster), typed, asking)),
      };
      const { lastWord, lock } = given;
      return yield* cancellable((signal) => runWords(command, name, given.words, { staleMs, lastWord, lock, signal }));
    });
    const reply = yield* asked.pipe(Effect.catch(({ message }) => Effect.succeed({ refusal: message })));
    if ("refusal" in reply) return yield* refuse(reply, asJson);
    if (isRaw && reply.answer === null) return yield* refuse({ refusal: "there is no such key" }, asJson);
    if (isRaw && reply.answer instanceof Uint8Array) return yield* write(reply.answer);
    return yield* print(asJson ? showJson(reply) : showText(reply));
  },
  Effect.scoped,
  failWith,
);

const stale = wholeNumber("stale", 0, Number.MAX_SAFE_INTEGER).pipe(
  Flag.withMetavar("MS"),
  Flag.withDescription(
    "How old the answer may be, in milliseconds. Any node with a recent enough state can then answer, not only the leader",
  ),
  Flag.withDefault(0),
);

const raw = plainFlag("raw").pipe(
  Flag.withDescription(
    "Print exactly the bytes of the value, without a newline at the end. With --json, only a failure is JSON",
  ),
);

const fromInput = `To read the last word from standard input, leave it out or type - instead`;

function commandsFor<Client>(
  verbs: Readonly<Record<string, Verb<Client>>>,
  clientOf: (cluster: RemoteCluster) => Client,
) {
  return Object.entries(verbs).map(([name, verb]) => {
    const { usage, help, reads, takesLock, mostBytes } = verb;
    const asked = {
      words: (usage.endsWith(" FILE") ? pathArgument("WORD", "file") : Argument.String("WORD")).pipe(
        Argument.withDescription(usage),
        Argument.variadic(),
      ),
      json,
      ...place,
    };
    const run = ({ stale: staleMs = 0, ...rest }: Omit<Asked, "staleMs"> & { readonly stale?: number }) =>
      runOnce(name, verb, { ...rest, staleMs }, clientOf);
    const flags = {
      ...asked,
      ...(reads === true && { stale }),
      ...(verb === storeVerbs["get"] && { raw }),
      ...(takesLock === true && { lock: ifHeld }),
    };
    const command = Command.make(name, flags, run);
    const description = `${usage}: ${help}${mostBytes === undefined ? "" : `. ${fromInput}`}`;
    return command.pipe(Command.withDescription(description), Command.withShortDescription(help));
  });
}

function deskOf(cluster: RemoteCluster, lock: LockToken | undefined, quit: () => void): PromptCommands {
  const client = cluster.client();
  const members = new MemberClients(cluster);
  const leave: Verb<() => void> = {
    usage: "quit",
    help: "disconnects; the cluster continues",
    words: 0,
    run: async (leaving) => {
      leaving();
      return undefined;
    },
  };
  const ofStore = Object.entries(commandsOf({ ...storeVerbs, entries: entriesVerb, ...revisionVerbs }, client)).map(
    ([name, command]): [string, ShellCommand] => [
      name,
      { ...command, run: (words, asking) => explained(cluster, command.run(words, { ...asking, lock })) },
    ],
  );
  return {
    commands: withMessages(members, cluster.sendsMessages, {
      ...Object.fromEntries(ofStore),
      ...commandsOf(clusterVerbs, cluster),
      ...commandsOf({ quit: leave }, quit),
    }),
    hint: () => "Try: put city Vienna, get city, members, status.",
    keysFrom: keysOf(client),
    quitting: "disconnects; the cluster continues",
    close: () => {
      members.close();
      client.close();
    },
  };
}

const connectCommand = Command.make(
  "connect",
  {
    ...replies,
    lock: ifHeld,
    ...place,
  },
  Effect.fnUntraced(
    function* ({ json: asJson, strict, lock: needsLock, ...flags }) {
      const lock = yield* attempt(async () => (needsLock ? heldLock() : undefined));
      const terminal = yield* Effect.acquireRelease(Effect.sync(openTerminal), (opened) =>
        Effect.sync(() => opened.close()),
      );
      const cluster = yield* reach(flags);
      yield* runCommands(
        { openCommands: (quit) => deskOf(cluster, lock, quit), status: () => cluster.status() },
        terminal,
        {
          json: asJson,
          strict,
        },
      );
    },
    Effect.scoped,
    failWith,
  ),
).pipe(
  Command.withDescription("Open a prompt for a cluster whose nodes run elsewhere, with the commands of synod up"),
  Command.withShortDescription("opens a prompt for a cluster whose nodes run elsewhere"),
);

export const remoteClusterCommands = [
  ...commandsFor({ ...storeVerbs, entries: entriesVerb }, (cluster) => cluster.client()),
  watchCommand,
  ...commandsFor(revisionVerbs, (cluster) => cluster.client()),
  ...commandsFor({ send: sendVerb }, (cluster) => new MemberClients(cluster)),
  messagesCommand,
  ...commandsFor(clusterVerbs, (cluster) => cluster),
  connectCommand,
];
