/** The clients of a run that use revisions: leases, transactions, ranges, and watches that report every change. */
import { readRange, tellChanges } from "@synod/client/internal/routines";
import type { ServiceMessage } from "@synod/protocol";
import type { SessionOptions } from "@synod/client";
import type { Person, PersonSurroundings, Setting } from "../../protocol.ts";
import { ChangesPerson } from "./changes-person.ts";
import { LeasePerson } from "./lease-person.ts";
import type { LockCrowdOptions } from "./lock-crowd.ts";
import { RangePerson } from "./range-person.ts";
import { StoreCalls } from "./store-calls.ts";
import type { StorePersonOptions } from "./store-person.ts";

/** The probability that a run without locks has such clients. */
const chance = 0.6;

/** The functions that these clients use. All are real, unless an exhibit of the museum replaces one. */
export interface StoreParts {
  readonly readRange: typeof readRange;
  readonly tellChanges: typeof tellChanges;
}

export const realStoreParts: StoreParts = { readRange, tellChanges };

export interface StoreCrowdOptions extends Pick<LockCrowdOptions, "setting" | "checkers" | "access"> {
  readonly parts: StoreParts;
}

type NewPerson = (
  surroundings: PersonSurroundings<ServiceMessage>,
  askReplica?: SessionOptions["askReplica"],
) => Person<ServiceMessage>;

/** Creates the clients. There are none if the workload does not use the key-value store. */
export function drawStoreCrowd({ setting, checkers, access, parts }: StoreCrowdOptions): readonly NewPerson[] {
  if (!hasStoreCrowd(setting)) return [];
  const { report, reached, now } = setting;
  const store = checkers.recordStore(now, report);
  const optionsOf = (...[surroundings, askReplica]: Parameters<NewPerson>): StorePersonOptions => ({
    surroundings,
    askReplica,
    access: access(),
    store,
    longValues: setting.longValues,
    newCalls: ({ session }) => new StoreCalls(checkers.watchedSession(surroundings.throughNode ?? session)),
    report,
    reached: (name) => reached.count(name),
  });
  const newLeasePerson: NewPerson = (...given) => new LeasePerson(optionsOf(...given));
  return [
    newLeasePerson,
    newLeasePerson,
    (...given) => new ChangesPerson({ ...optionsOf(...given), tellChanges: parts.tellChanges }),
    (...given) => new RangePerson({ ...optionsOf(...given), readRange: parts.readRange }),
  ];
}

function hasStoreCrowd({ randomness, machine, workload, leasesAndTransactions }: Setting): boolean {
  if (machine !== undefined || workload !== undefined) return false;
  return leasesAndTransactions ?? randomness.stream("revisions").chance(chance);
}
