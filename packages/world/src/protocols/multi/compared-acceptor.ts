/**
 * Compares an acceptor with its log. What it has forgotten in a restart shows only if the right leader asks in time, so it is
 * asked at once. A Prepare would change it, so that goes to a twin, which has read the same entries.
 */
import { addressOf, newOutput } from "@synod/protocol";
import type * as multi from "@synod/protocol/internal/multi";
import type { Report } from "../../base/violation.ts";
import { WrittenLog } from "../../check/written-log.ts";
import { audited, type Acceptor } from "./audited-acceptor.ts";
import type { MultiCheckers } from "./checkers.ts";

export interface ComparedOptions {
  readonly newAcceptor: (configuration: multi.Configuration) => Acceptor;
  readonly configuration: multi.Configuration;
  readonly node: number;
  readonly checkers: MultiCheckers;
  readonly report: Report;
}

export function comparedAcceptor({ newAcceptor, configuration, node, checkers, report }: ComparedOptions): Acceptor {
  // With leases, an acceptor promises nothing for a while after its start.
  const twin = newAcceptor({ ...configuration, lease: undefined });
  const acceptor = audited(newAcceptor(configuration), node, checkers.consensus);
  const log = new WrittenLog();
  const [restore, lost, step] = [
    acceptor.restore.bind(acceptor),
    acceptor.lost?.bind(acceptor),
    acceptor.step.bind(acceptor),
  ];
  let [hasBegun, isDamaged] = [false, false];
  acceptor.restore = (entry) => {
    log.add(entry);
    twin.restore(entry);
    restore(entry);
  };
  acceptor.lost = (through) => {
    isDamaged = true;
    twin.lost?.(through);
    return lost?.(through) === true;
  };
  acceptor.step = (from, message, out) => {
    const wrong = hasBegun ? undefined : differenceOf(twin, node, log, isDamaged);
    if (wrong !== undefined) report("recovery", `acceptor ${node} comes back with ${wrong}`);
    hasBegun = true;
    step(from, message, out);
  };
  return acceptor;
}

/** Describes what an acceptor knows otherwise than its log; undefined if they agree. */
function differenceOf(acceptor: Acceptor, node: number, log: WrittenLog, isDamaged: boolean): string | undefined {
  const { ballot } = acceptor.status();
  if (ballot !== log.ballot) return `a promise of ballot ${ballot}, its log has ballot ${log.ballot}`;
  const pages = promiseOf(acceptor, node, log.ballot + 1);
  // An acceptor that has lost votes promises nothing.
  if (pages[0] === undefined) return isDamaged ? undefined : "a whole log, but promises nothing";
  const { chosenThrough } = pages[0];
  if (!isDamaged && chosenThrough < log.chosenThrough)
    return `chosen values up to slot ${chosenThrough}, its log has them up to slot ${log.chosenThrough}`;
  return log.differenceFrom(
    pages.flatMap(({ accepted }) => accepted),
    chosenThrough,
  );
}

/** All pages of the answer to a Prepare. */
function promiseOf(acceptor: Acceptor, node: number, ballot: number): readonly multi.Promised[] {
  const pages: multi.Promised[] = [];
  for (let from = 1; from > 0;) {
    const out: multi.Output = newOutput();
    acceptor.step(addressOf("proposer", node), { kind: "Prepare", ballot, from }, out);
    const page = [...out.send, ...out.sendAfterPersist].find(({ message }) => message.kind === "Promised")?.message;
    if (page?.kind !== "Promised") break;
    pages.push(page);
    from = page.next;
  }
  return pages;
}
