/** The clients of a run that use revisions: leases, transactions, ranges, and watches that report every change. */
import { readRange, tellChanges } from "@synod/client/internal/routines";
import type { ServiceMessage } from "@synod/protocol";
import type { SessionOptions } from "@synod/client";
import type { Caller, CallerSurroundings, Setting } from "../../protocol.ts";
import { ChangesCaller } from "./changes-caller.ts";
import { LeaseCaller } from "./lease-caller.ts";
import type { LockCrowdOptions } from "./lock-crowd.ts";
import { RangeCaller } from "./range-caller.ts";
import { StoreCalls } from "./store-calls.ts";
import type { StoreCallerOptions } from "./store-caller.ts";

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

type NewCaller = (
  surroundings: CallerSurroundings<ServiceMessage>,
  askReplica?: SessionOptions["askReplica"],
) => Caller<ServiceMessage>;

/** Creates the clients. There are none if the workload does not use the key-value store. */
export function drawStoreCrowd({ setting, checkers, access, parts }: StoreCrowdOptions): readonly NewCaller[] {
  if (!hasStoreCrowd(setting)) return [];
  const { report, reached, now } = setting;
  const store = checkers.recordStore(now, report);
  const optionsOf = (...[surroundings, askReplica]: Parameters<NewCaller>): StoreCallerOptions => ({
    surroundings,
    askReplica,
    access: access(),
    store,
    longValues: setting.longValues,
    newCalls: ({ session }) => new StoreCalls(checkers.watchedSession(surroundings.throughNode ?? session)),
    report,
    reached: (name) => reached.count(name),
  });
  const newLeaseCaller: NewCaller = (...given) => new LeaseCaller(optionsOf(...given));
  return [
    newLeaseCaller,
    newLeaseCaller,
    (...given) => new ChangesCaller({ ...optionsOf(...given), tellChanges: parts.tellChanges }),
    (...given) => new RangeCaller({ ...optionsOf(...given), readRange: parts.readRange }),
  ];
}

function hasStoreCrowd({ randomness, machine, workload, leasesAndTransactions }: Setting): boolean {
  if (machine !== undefined || workload !== undefined) return false;
  return leasesAndTransactions ?? randomness.stream("revisions").chance(chance);
}
