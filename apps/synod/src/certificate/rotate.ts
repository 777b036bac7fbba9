/** `synod certificate rotate`: changes the authority. Each step first checks that the files of the one before have arrived. */
import { keyIdOf } from "@synod/transports/internal/network";
import * as Console from "effect/Console";
import * as Effect from "effect/Effect";
import * as Argument from "effect/cli/Argument";
import * as Command from "effect/cli/Command";
import * as Flag from "effect/cli/Flag";
import { X509Certificate } from "node:crypto";
import { failWith, ProgramError } from "@synod/cli/failure";
import { shellWord } from "@synod/cli/output";
import { folderOfCluster, shown } from "../node/cluster-folder.ts";
import { place, type Place } from "../connection/reach.ts";
import { lockAuthority } from "./authority-lock.ts";
import { askNodes, reportsOf, type Reports } from "./reports.ts";

/** How often to look. Nodes and services check their files once a second, so files that were just copied need a moment. */
const looks = 10;
/** The time between two looks. */
const pause = "500 millis";

const outcomes = {
  trust: "each trusts the old and the new authority",
  sign: "each is signed by the new authority, and has the same key as before",
  finish: "each trusts only the new authority",
};

export const rotateCommand = Command.make(
  "rotate",
  {
    step: Argument.Literals("STEP", ["trust", "sign", "finish"]).pipe(
      Argument.withDescription(
        "trust makes a new authority, sign makes it sign all certificates, finish removes the old one",
      ),
    ),
    force: Flag.Boolean("force").pipe(
      Flag.withDescription("Do not ask the nodes whether the files of the step before have arrived"),
      Flag.withDefault(false),
    ),
    dir: folderOfCluster,
    ...place,
  },
  Effect.fnUntraced(
    function* ({ step, force, dir, ...flags }) {
      const init = yield* Effect.promise(() => import("@synod/node/internal/init"));
      yield* lockAuthority(dir);
      const next = yield* init.rotationOf(dir);
      if (next !== undefined && !force) {
        const authority = new X509Certificate(next.certificate);
        if (step === "sign") yield* requireNone((asked) => notTrusting(authority, asked), dir, flags);
        if (step === "finish" && next.signs) yield* requireNone((asked) => notSignedBy(authority, asked), dir, flags);
      }
      const run = { trust: init.trustNewAuthority, sign: init.signWithNewAuthority, finish: init.removeOldAuthority };
      for (const file of yield* run[step](dir)) yield* Console.log(`wrote ${shown(file)}`);
      yield* Console.log(`${outcomes[step]}\nnext: copy each file to its machine, and replace the old one`);
      yield* Console.log(
        step === "finish"
          ? "from then on the old authority is refused, and its connections close; make a new copy of the authority's folder"
          : `when all nodes and clients have it\n  npx synod certificate rotate ${step === "trust" ? "sign" : "finish"} --dir ${shellWord(dir)}`,
      );
    },
    Effect.scoped,
    failWith,
  ),
).pipe(Command.withDescription("Change the authority in three steps, while the cluster serves"));

const requireNone = Effect.fnUntraced(
  function* (obstaclesIn: (asked: Reports) => readonly string[], dir: string, flags: Place) {
    let asked = yield* askNodes(dir, flags);
    for (let look = 1; ; look++) {
      const obstacles = [...asked.silent.values(), ...obstaclesIn(asked)];
      if (obstacles.length === 0) return;
      if (look === looks) return yield* new ProgramError({ message: obstacles.join("; ") });
      yield* Effect.sleep(pause);
      asked = yield* reportsOf(asked.cluster);
    }
  },
  Effect.scoped,
  Effect.mapError(({ message }) => {
    const advice =
      "Nothing was changed. With --force the step is made anyway, and they are shut out until they have the files";
    return new ProgramError({ message: `${message}. ${advice}` });
  }),
);

function notTrusting(authority: X509Certificate, { reports }: Reports): readonly string[] {
  return reports
    .filter(({ authorities }) => !authorities.map(keyIdOf).includes(keyIdOf(authority)))
    .map(({ node }) => `node ${node} does not trust the new authority yet: copy its authority.pem`);
}

function notSignedBy(authority: X509Certificate, { reports }: Reports): readonly string[] {
  const nodes = reports.filter(({ certificate }) => !certificate.verify(authority.publicKey));
  const clients = reports.flatMap((each) => each.clients.filter(({ issuer }) => issuer !== authority.subject));
  const names = new Set([...nodes.map(({ node }) => `node ${node}`), ...clients.map(({ name }) => name)]);
  return Array.from(
    names,
    (name) => `${name} still shows a certificate of the old authority: copy its certificate.pem`,
  );
}
