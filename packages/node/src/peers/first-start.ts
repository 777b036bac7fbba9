/** The first start of a peer on a recovered folder. It begins the new cluster, unless it finds one that may have newer writes. */
import type { Founder } from "@synod/protocol/internal";
import { readPlace, showPlace, type Place } from "@synod/transports/internal/network";
import { givesWay, mayReturn } from "./generations.ts";
import type { PeerFolder } from "./peer-folder.ts";
import type { PeerAnswer } from "../data-folder/peer-state.ts";
import { showAsked, type Asked } from "./questions.ts";

export interface FirstStart {
  readonly folder: PeerFolder;
  readonly founder: Founder;
  readonly name: string;
  /** The result of asking the listed addresses, and the answers of those peers that have found themselves. */
  readonly listed: readonly Asked[];
  readonly answers: readonly PeerAnswer[];
  /** Whether a cluster that has its address in its list may not have called yet. */
  readonly mayBeCalled: boolean;
  readonly ask: (places: readonly Place[]) => Promise<readonly Asked[]>;
  readonly tell: (notice: string) => void;
}

/** Returns why the peer can do neither yet; otherwise undefined. */
export async function beginOrGiveWay(start: FirstStart): Promise<string | undefined> {
  const { folder, founder, name, listed, answers, ask, tell } = start;
  const addresses = [...listed.map(({ entry }) => entry), ...listed.map(({ place }) => place)].map(showPlace);
  // Its node would also stop a cluster at the addresses that the list lacks.
  const unlisted = folder.formerAddresses.filter((each) => !addresses.includes(each));
  const asked = await ask(unlisted.flatMap((each) => readPlace(each) ?? []));
  const all = [...answers, ...asked.flatMap(({ answer }) => (typeof answer === "string" ? [] : [answer]))];
  const other = all.find((each) => givesWay(founder, folder.record.replaceable?.generation, each));
  if (other !== undefined) {
    tell(
      `the cluster runs at ${other.address}, and may have writes that this recovered folder lacks, so this peer joins it; the recovered data stays in ${folder.setAside()}; ` +
        "to replace that cluster, stop all its peers, recover or restore again, and start this peer first",
    );
    return undefined;
  }
  const hidden = [...listed, ...asked].find(({ hasOtherAuthority }) => hasOtherAuthority);
  if (hidden !== undefined)
    return `the old cluster may still run at ${showAsked(hidden)}, so the recovered one does not begin; give all peers the same secret, or stop that peer`;
  if (all.some(mayReturn)) return "the old cluster has only just lost its majority, which may return";
  if (start.mayBeCalled) return "it waits for calls of an earlier cluster";
  folder.beginRecovered(founder, name, addresses);
  return undefined;
}
