/**
 * Adds the line that `packages/protocol/src/protocols.ts` has for each shipped protocol. `node --import` runs this module
 * first in the program, and first in each of its threads.
 */
import { anyProtocol, type AnyProtocol } from "@synod/protocol/internal";
import { protocols } from "@synod/protocol/internal/protocols";

const lines = protocols as Map<string, () => Promise<AnyProtocol>>;
lines.set("unanimous", async () => anyProtocol((await import("./definition.ts")).definition));
