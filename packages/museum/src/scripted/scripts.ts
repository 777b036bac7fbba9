/** The exhibits that have a script, in the order of a course. */
import { acceptorScripts } from "./acceptors.ts";
import { proposerScripts } from "./proposers.ts";
import { quorumScripts } from "./quorums.ts";
import { readScripts } from "./reads.ts";
import type { Script } from "./script.ts";

export const topics: Readonly<Record<string, readonly Script[]>> = {
  "An acceptor must keep its word": acceptorScripts,
  "A new ballot must keep what may be chosen": proposerScripts,
  "A value is chosen by a quorum, in one ballot": quorumScripts,
  "A read must see all that was written before it": readScripts,
};

export function scriptOf(name: string): Script | undefined {
  return Object.values(topics)
    .flat()
    .find((script) => script.name === name);
}
