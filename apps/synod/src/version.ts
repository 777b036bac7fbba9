/** The version of this program, from its package.json. */
import { readManifestOf } from "@synod/storage/internal";
import * as Schema from "effect/Schema";

const Manifest = Schema.fromJsonString(Schema.Struct({ version: Schema.String }));

// The nearest package.json: of the sources, of their build, or of the package that contains them.
const manifest = readManifestOf(import.meta.url);

export const { version } = Schema.decodeUnknownSync(Manifest)(manifest);
