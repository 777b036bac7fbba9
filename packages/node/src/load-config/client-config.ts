/**
 * The configuration of a client, from a file, the environment and flags: how it finds the cluster, and how it
 * identifies itself.
 */
import { ConfigurationError } from "@synod/calls/internal";
import { readPlace, showPlace, type Place, type TlsKeys } from "@synod/transports/internal/network";
import * as Effect from "effect/Effect";
import * as Schema from "effect/Schema";
import { checkCertificateFiles, keysIn } from "../certificates/certificate-files.ts";
import { FileKeys } from "../certificates/renewable-keys.ts";
import { check, failWithAll, showConflicts, type Conflict } from "../config/faults.ts";
import { splitList, type Settings } from "../config/settings.ts";
import { nothingGiven, plainFaults, readSources, secretIn, showCause, type Sources } from "../config/sources.ts";
import { readTextFile } from "../config/text-file.ts";
import { clientVariables, type ClientFlag } from "../config/variables.ts";
import { place, plainOr, text, written } from "../config/written.ts";

/** The options of `connect` in `@synod/client`. */
export interface ClientConfig {
  /** The addresses `HOST:PORT` of some nodes. */
  readonly endpoints: readonly string[];
  /** While a connection uses these keys, they follow their files. */
  readonly tls: TlsKeys | "plain";
  readonly token?: string | undefined;
}

const endpoints = "expected HOST:PORT of some nodes, such as 10.0.0.1:4400,10.0.0.2:4400";

const clientFields = {
  endpoints: Schema.Union([
    Schema.Array(place("10.0.0.1:4400")).pipe(
      Schema.check(Schema.makeFilter((places) => places.length > 0 || endpoints)),
    ),
    written(endpoints, readPlaces),
  ]).pipe(Schema.annotateKey({ messageMissingKey: endpoints })),
  secretFile: Schema.optional(text("expected the file with the secret of the peers")),
  tls: plainOr(
    Schema.Struct({
      authority: text("expected the file with the authority's certificate"),
      certificate: Schema.optional(text("expected the file of the client's certificate")),
      key: Schema.optional(text("expected the file of the certificate's key")),
      crl: Schema.optional(text("expected the file with the lists of revoked certificates")),
    }),
    "authority, certificate and key (or --secret-file for peers)",
  ),
  token: Schema.optional(text("expected the secret of a token")),
} as const;
type ClientSettings = Schema.Struct.Type<typeof clientFields>;

/**
 * Reads and checks the configuration. If it is invalid, fails with one error that has a line for each fault. If no file
 * is named, synod.yaml in the working directory is read if it exists.
 */
export const loadClientConfig = Effect.fnUntraced(function* (
  sources: Sources<ClientFlag> = {},
): Effect.fn.Return<ClientConfig, ConfigurationError> {
  const { settings, unread, misspelt, isEmpty } = readSources(sources, clientVariables, "synod.yaml");
  if (isEmpty) {
    const nothing = nothingGiven("synod-nodes/client/synod.yaml");
    yield* failWithAll([`${nothing}; a cluster of synod up takes commands at its own prompt`, ...misspelt]);
  }
  if (unread.length > 0) yield* failWithAll([...unread, ...misspelt]);
  if ("node" in settings.all) {
    const { where } = settings.originOf(["node"]);
    yield* failWithAll([`${where}: this is the configuration of a node; the one for clients is synod.yaml`]);
  }
  const secret = secretIn(sources);
  yield* failWithAll(plainFaults(settings, secret));
  if ("secretFile" in settings.all || (secret !== undefined && !("tls" in settings.all)))
    return yield* withSecret(settings, secret, misspelt);
  const { whole, sound, faults } = check(clientFields, settings);
  const files = typeof sound.tls === "object" ? settings.filesOf("tls", sound.tls) : undefined;
  const checked = files && checkCertificateFiles(files);
  const conflicts = [
    ...credentialConflicts(sound),
    ...(checked?.faults ?? []).map(([file, why]): Conflict => [["tls", file], why]),
  ];
  yield* failWithAll([...misspelt, ...faults, ...showConflicts(settings, conflicts)]);
  if (whole === undefined)
    return yield* Effect.die(new Error("the settings are incomplete, but no fault was reported"));
  return {
    endpoints: whole.endpoints.map(showPlace),
    tls:
      files && checked
        ? new FileKeys(keysIn(checked), { ...files }, () => keysIn(checkCertificateFiles({ ...files, crl: undefined })))
        : "plain",
    token: whole.token,
  };
});

/** The client of peers makes its certificate from their secret. */
const withSecret = Effect.fnUntraced(function* (
  settings: Settings,
  secret: string | undefined,
  misspelt: readonly string[],
) {
  if ("token" in settings.all) {
    const { where } = settings.originOf(["token"]);
    yield* failWithAll([
      `${where}: a token replaces the secret; leave the secret out, and give authority.pem of a peer with --authority`,
    ]);
  }
  const { sound, faults } = check({ endpoints: clientFields.endpoints, secretFile: clientFields.secretFile }, settings);
  yield* failWithAll([...misspelt, ...faults]);
  const { keysFromSecret } = yield* Effect.promise(() => import("../certificates/secret.ts"));
  const file = sound.secretFile && settings.fileOf(["secretFile"], sound.secretFile);
  let made: { readonly secrets: string; readonly keys: TlsKeys } | undefined;
  const read = (): TlsKeys => {
    const secrets = file ? readTextFile(file) : (secret ?? "");
    if (made?.secrets !== secrets) made = { secrets, keys: keysFromSecret(secrets) };
    return made.keys;
  };
  const tls = yield* Effect.try({
    try: () => new FileKeys(read(), { file }, read),
    catch: (cause) => new ConfigurationError({ message: `${file ?? "SYNOD_SECRET"}: ${showCause(cause)}` }),
  });
  return { endpoints: (sound.endpoints ?? []).map(showPlace), tls };
});

/**
 * Like `loadClientConfig`, for programs without Effect. Rejects with a ConfigurationError that has a line for each
 * fault.
 */
export function loadClientConfigPromise(sources: Sources<ClientFlag> = {}): Promise<ClientConfig> {
  return Effect.runPromise(loadClientConfig(sources));
}

function readPlaces(said: string): readonly Place[] | undefined {
  const places = splitList(said).map(readPlace);
  return places.length > 0 && places.every((each) => each !== undefined) ? places : undefined;
}

function* credentialConflicts({ tls, token }: Partial<ClientSettings>): Generator<Conflict> {
  if (typeof tls !== "object") return;
  const { certificate, key } = tls;
  if (certificate !== undefined && token !== undefined) {
    yield [["token"], "expected a token or a certificate, got both; leave one of them out"];
  } else if (certificate === undefined && token === undefined) {
    yield [["tls", "certificate"], "missing; expected the file of the client's certificate, or a token"];
  }
  if (certificate !== undefined && key === undefined) {
    yield [["tls", "key"], "missing; expected the file of the certificate's key"];
  }
}
