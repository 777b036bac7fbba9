/** The flags of `synod up` for clients of etcd. */
import { readPlace } from "@synod/transports/internal/network";
import * as Option from "effect/Option";
import * as Flag from "effect/cli/Flag";
import { wholeNumber } from "@synod/cli/command-line";
import { usualEtcdPlace } from "./words.ts";

export const etcd = Flag.String("etcd").pipe(
  Flag.withMetavar("HOST:PORT"),
  Flag.filterMap(
    (text) => Option.fromNullishOr(readPlace(text)),
    () => "HOST:PORT",
  ),
  Flag.withDescription(`Also serve clients of etcd, without TLS. Default address: ${usualEtcdPlace}`),
  Flag.optional,
);

export const etcdHistory = {
  seconds: wholeNumber("etcd-history-seconds", 1, 2 ** 31 - 1).pipe(
    Flag.withDescription("How long the store keeps its history for clients of etcd. Default: no limit"),
    Flag.optional,
    Flag.map(Option.getOrUndefined),
  ),
  sizeBytes: wholeNumber("etcd-history-bytes", 1, Number.MAX_SAFE_INTEGER).pipe(
    Flag.withDescription("The largest size of that history. Default: a quarter of the quota"),
    Flag.optional,
    Flag.map(Option.getOrUndefined),
  ),
};
