/**
 * Compares an acceptor with its log. What it has forgotten in a restart shows only if the right leader asks in time, so it is
 * asked at once. A Prepare would change it, so that goes to a twin, which has read the same entries. Likewise, a false claim
 * to have all values does harm only if the real holders then leave or fail, so each claim is checked when it is made.
 */
import { addressOf, newOutput } from "@synod/protocol";
import type * as multi from "@synod/protocol/internal/multi";
import type { Report } from "../../base/violation.ts";
import { Holdings } from "../../check/holdings.ts";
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
  const restore = acceptor.restore.bind(acceptor);
  const lost = acceptor.lost?.bind(acceptor);
  const step = acceptor.step.bind(acceptor);
  const tick = acceptor.tick.bind(acceptor);
  const holdings = new Holdings(node, log, checkers, report);
  /** Follows what an action adds to the output. */
  const follow = (out: multi.Output, act: () => void): void => {
    const written = out.persist.length;
    const sent = out.send.length;
    const waiting = out.sendAfterPersist.length;
    act();
    for (const entry of out.persist.slice(written)) log.add(entry);
    // An auxiliary keeps no values, and no leader counts on it for them.
    if (configuration.auxiliaries.includes(node)) return;
    for (const { message } of [...out.send.slice(sent), ...out.sendAfterPersist.slice(waiting)])
      if (message.kind === "Promised" || message.kind === "HeartbeatAck") holdings.claims(message);
  };
  let hasBegun = false;
  let isDamaged = false;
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
    follow(out, () => step(from, message, out));
  };
  acceptor.tick = (out) => follow(out, () => tick(out));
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
