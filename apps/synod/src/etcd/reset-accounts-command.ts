/** `synod reset-accounts`: replaces the users and roles of etcd's clients. */
import { resetAccounts } from "@synod/etcd/internal";
import { readTextFile } from "@synod/node/internal";
import * as Effect from "effect/Effect";
import * as Option from "effect/Option";
import * as Command from "effect/cli/Command";
import * as Flag from "effect/cli/Flag";
import { plainFlag } from "@synod/cli/command-line";
import { attempt, failWith, ProgramError } from "@synod/cli/failure";
import { print } from "@synod/cli/output";
import { pathFlag } from "@synod/cli/path-flag";
import { place, reach, type Place } from "../connection/reach.ts";

type Asked = Place & {
  readonly passwordFile: Option.Option<string>;
  readonly loginsOff: boolean;
  readonly force: boolean;
};

/** Spaces are part of a password, but empty lines are not. */
function passwordIn(file: string): string {
  const [password = "", ...others] = readTextFile(file)
    .split(/\r?\n/)
    .filter((line) => line !== "");
  if (others.length > 0) throw new Error(`${file}: expected one line with the password, got ${others.length + 1}`);
  return password;
}

const reset = Effect.fnUntraced(
  function* ({ passwordFile, loginsOff, force, ...flags }: Asked) {
    if (Option.isSome(passwordFile) === loginsOff) {
      return yield* new ProgramError({ message: "give either --root-password-file or --logins-off" });
    }
    const cluster = yield* reach(flags);
    yield* attempt(async () => {
      const rootPassword = Option.isSome(passwordFile) ? passwordIn(passwordFile.value) : undefined;
      using client = cluster.client();
      await resetAccounts(client, { rootPassword, force });
    });
    yield* print(
      loginsOff ? "there are no users now, and logins are off" : "root is the only user now, and logins are on",
    );
  },
  Effect.scoped,
  failWith,
);

export const resetAccountsCommand = Command.make(
  "reset-accounts",
  {
    passwordFile: pathFlag("root-password-file", "file").pipe(
      Flag.withMetavar("FILE"),
      Flag.withDescription("A file with the new password of root, who is then the only user"),
      Flag.optional,
    ),
    loginsOff: plainFlag("logins-off").pipe(
      Flag.withDescription("Leave no user, so that clients of etcd need no login"),
    ),
    force: plainFlag("force").pipe(Flag.withDescription("Also replace users and roles that can be read")),
    ...place,
  },
  reset,
).pipe(
  Command.withDescription(
    "Replace the users and roles of etcd's clients, if they cannot be read or the password of root is lost. Needs the permission administer",
  ),
  Command.withShortDescription("replaces the users and roles of etcd's clients"),
);
