/** The protocols that threads can run. A thread loads only the protocol that it needs. */
import type { AnyProtocol } from "@synod/protocol/internal";
import { protocols as definitions } from "@synod/protocol/internal/protocols";
import { hosted } from "./defined.ts";
import { runnable, type RunnableProtocol } from "./hosted.ts";

async function open(load: () => Promise<AnyProtocol>): Promise<RunnableProtocol> {
  const protocol = await load();
  const signs = protocol.read(({ newSeals }) => newSeals !== undefined);
  // Node's cryptography is loaded only for protocols with signatures.
  const digest = signs ? (await import("@synod/signatures")).sha256 : undefined;
  return protocol.read((definition) => runnable(hosted(definition, digest)));
}

export const protocols: ReadonlyMap<string, () => Promise<RunnableProtocol>> = new Map(
  Array.from(definitions, ([name, load]) => [name, () => open(load)]),
);

/** @throws RangeError for an unknown name */
export async function loadProtocol(name: string): Promise<RunnableProtocol> {
  const load = definitions.get(name);
  if (load !== undefined) return open(load);
  throw new RangeError(`protocol: expected one of ${[...definitions.keys()].join(", ")}, got ${JSON.stringify(name)}`);
}
