/** `synod certificate list`: the certificates of the running nodes, and the revoked keys. */
import { keyIdOf } from "@synod/transports/internal/network";
import * as Effect from "effect/Effect";
import * as Command from "effect/cli/Command";
import type { X509Certificate } from "node:crypto";
import { failWith } from "@synod/cli/failure";
import { print } from "@synod/cli/output";
import { folderOfCluster } from "../node/cluster-folder.ts";
import { place } from "../connection/reach.ts";
import { askNodes, type NodeReport } from "./reports.ts";

export const listCommand = Command.make(
  "list",
  { dir: folderOfCluster, ...place },
  Effect.fnUntraced(
    function* ({ dir, ...flags }) {
      const { reports, silent, revoked } = yield* askNodes(dir, flags);
      for (const line of [...reports.map(showNode), ...silent.values()]) yield* print(line);
      for (const { key, name, atMs } of revoked)
        yield* print(`revoked: key ${key.slice(0, 16)} of ${name}, at ${new Date(atMs).toISOString()}`);
    },
    Effect.scoped,
    failWith,
  ),
).pipe(Command.withDescription("Show the certificate and the authorities of each running node, and the revoked keys"));

function showNode({ node, certificate, authorities }: NodeReport): string {
  const trusted = authorities.map(
    (each) => `${idOf(each)}${certificate.verify(each.publicKey) ? " (its signer)" : ""}`,
  );
  return `node ${node}: key ${idOf(certificate)}, valid until ${certificate.validTo}; trusts ${trusted.join(", ")}`;
}

function idOf(certificate: X509Certificate): string {
  return keyIdOf(certificate).slice(0, 16);
}
