/**
 * Reads the marker file `cluster.json` in the data folder of a cluster.
 */
import { ConfigurationError } from "@synod/calls/internal";
import { isThere, StorageError } from "@synod/storage/internal";
import * as Effect from "effect/Effect";
import * as Schema from "effect/Schema";

/** The fields of every version. */
const AnyMarker = Schema.Struct({ format: Schema.Int, takenApart: Schema.optionalKey(Schema.String) });
export type AnyMarker = typeof AnyMarker.Type;

/** The content of `cluster.json`. */
const Marker = Schema.Struct({
  format: Schema.Int,
  protocol: Schema.String,
  /** The unique name of the cluster. */
  cluster: Schema.NonEmptyString,
  /** The folder is not complete, and no node has voted yet. So a missing log is not a lost log. */
  unfinished: Schema.optionalKey(Schema.Literal(true)),
  /** The public keys of the nodes, for protocols with signatures. */
  keys: Schema.optionalKey(Schema.Record(Schema.String, Schema.String)),
  /** The node of this folder, if the other nodes are on separate machines. */
  node: Schema.optionalKey(Schema.Int),
  /** Identifies the disk of the node, so that another disk in its place is noticed. */
  disk: Schema.optionalKey(Schema.NonEmptyString),
  /** The first number of nodes. */
  nodes: Schema.Int,
  /** Nodes that were started to join later, in this order. */
  joined: Schema.optionalKey(Schema.Array(Schema.Int)),
  /** Nodes that were removed, and are not started again. */
  left: Schema.optionalKey(Schema.Array(Schema.Int)),
  /** Sizes of the quorums, by their names in the protocol. */
  quorums: Schema.Record(Schema.String, Schema.Int),
  machine: Schema.String,
});
export type Marker = typeof Marker.Type;

/** @param formats the versions that this release reads */
export const parseMarker = Effect.fnUntraced(function* (
  where: string,
  text: string,
  formats: readonly number[],
): Effect.fn.Return<Marker, StorageError | ConfigurationError> {
  const expected = "expected {format, protocol, cluster, nodes, quorums, machine}";
  const corrupt = Effect.mapError(
    (cause: Schema.SchemaError) => new StorageError("corrupt", where, `${expected}: ${cause.message}`),
  );
  const { format, takenApart } = yield* Schema.decodeUnknownEffect(Schema.fromJsonString(AnyMarker))(text).pipe(
    corrupt,
  );
  if (takenApart !== undefined) {
    const message = isThere(`${where}.whole`)
      ? `${where}: the split of this cluster into ${takenApart} was interrupted; unless one of the new nodes has run, remove the folders that it made there, rename ${where}.whole to cluster.json, and repeat it`
      : `${where}: this cluster was split into separate nodes in ${takenApart}; start them there with synod node, or use another folder`;
    return yield* new ConfigurationError({ message });
  }
  if (!formats.includes(format)) {
    const detail = `format ${format}; this version reads formats ${formats.join(", ")}`;
    return yield* Effect.fail(new StorageError("version", where, detail));
  }
  return yield* Schema.decodeUnknownEffect(Schema.fromJsonString(Marker))(text).pipe(corrupt);
});
