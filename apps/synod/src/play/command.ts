/** `synod play`: serves the playground to this machine until the program is stopped. */
import { linkIn } from "@synod/stage/internal";
import * as Effect from "effect/Effect";
import * as Option from "effect/Option";
import * as Argument from "effect/cli/Argument";
import * as Command from "effect/cli/Command";
import * as Flag from "effect/cli/Flag";
import { wholeNumber } from "@synod/cli/command-line";
import { failWith, ProgramError } from "@synod/cli/failure";
import { print } from "@synod/cli/output";
import { checkLink } from "./link.ts";
import { openBrowser } from "./browser.ts";
import { exportPage } from "./export.ts";
import { servePage } from "./page.ts";

const port = wholeNumber("port", 0, 65_535).pipe(
  Flag.withDescription("The port on 127.0.0.1. Default: 0, which means any free port"),
  Flag.optional,
);

const browser = Flag.Boolean("browser").pipe(
  Flag.withDescription("Open the page in the browser; --no-browser only prints its address"),
  Flag.withDefault(true),
);

const folder = Flag.String("export").pipe(
  Flag.withDescription("Write the playground to this folder, for any web server, instead of serving it"),
  Flag.optional,
);

const address = Flag.String("address").pipe(
  Flag.withDescription("The address at which the exported folder will be served. Previews of links then have pictures"),
  Flag.optional,
);

const link = Argument.String("LINK").pipe(
  Argument.withDescription(
    "A link of the playground to open, or a link that synod explore or synod museum has printed",
  ),
  Argument.optional,
);

export const playCommand = Command.make(
  "play",
  { link, port, browser, folder, address },
  Effect.fnUntraced(
    function* ({ link: wanted, port: asked, browser: opens, folder: exported, address: served }) {
      const linked = Option.getOrUndefined(wanted);
      // A broken link is reported here, because the browser would only show an empty page.
      if (linked !== undefined) yield* checkLink("play", linked);
      const publicAddress = yield* readAddress(served);
      if (Option.isSome(exported)) {
        const { files, compressedBytes } = yield* exportPage(exported.value, publicAddress);
        const size = `${files} files, ${Math.ceil(compressedBytes / 1000)} kB when a server compresses them`;
        return yield* print(`the playground is in ${exported.value}: ${size}`);
      }
      if (publicAddress !== undefined) {
        return yield* new ProgramError({
          message: "play: --address belongs to --export; --port sets the port of this page",
        });
      }
      const page = yield* servePage(Option.getOrElse(asked, () => 0));
      const opened = linked === undefined ? page : `${page}#${linkIn(linked)}`;
      yield* print(`the playground is at ${opened}, until Ctrl-C`);
      if (opens) openBrowser(opened);
      yield* Effect.never;
    },
    Effect.scoped,
    failWith,
  ),
).pipe(
  Command.withDescription("Watch a protocol in the browser, step through it, and try to break it"),
  Command.withShortDescription("shows the protocols in your browser: step through them, and break them"),
  Command.withExamples([
    { command: "synod play", description: "Opens the playground" },
    { command: "synod play chapter/old-value", description: "Opens a chapter of it" },
    { command: "synod play --export site/paxos", description: "Writes it to a folder, for any web server" },
    {
      command: "synod play --export site/paxos --address https://example.org/paxos/",
      description: "The same, and links to it are shown with a picture",
    },
    { command: "synod play exhibit/lowest-value", description: "A known bug, and the harm that it does" },
  ]),
);

/** The address of a folder ends with a slash, because the names of its files follow. */
function readAddress(given: Option.Option<string>): Effect.Effect<URL | undefined, ProgramError> {
  if (Option.isNone(given)) return Effect.succeed(undefined);
  const address = URL.parse(given.value.trim().replace(/(\/[^/?#]*\.html)?\/*$/i, "/"));
  if (address !== null && /^https?:$/.test(address.protocol) && !/[?#]/.test(address.href))
    return Effect.succeed(address);
  const message = `play: --address ${JSON.stringify(given.value)} is not the address of a folder: give one like https://example.org/paxos/`;
  return Effect.fail(new ProgramError({ message }));
}
