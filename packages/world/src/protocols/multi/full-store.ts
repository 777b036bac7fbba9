/** Runs of Multi-Paxos whose store is often full: its quota has room for three or four of the clients' keys, with short values. */
import { newStore, StoreError, type KeyValueMachine } from "@synod/store/internal";
import { ByteWriter } from "@synod/wire";
import { keyOverheadBytes, QuotaChecker } from "../../check/quota.ts";
import { restartsAfter } from "../../faults/restarts.ts";
import type { Setting } from "../../protocol.ts";
import { keyValueWorkload } from "../../workloads/key-value.ts";
import type { Operation, Workload } from "../../workloads/workload.ts";
import type { MultiCheckers } from "./checkers.ts";
import { FillingCaller } from "./filling-caller.ts";
import { accessOf, newMultiProtocol, type MultiProtocol } from "./multi.ts";

/** The parts of such a run. All are real, unless an exhibit of the museum replaces one. */
export interface FullStoreParts {
  newFullStore(): KeyValueMachine;
}

export function fullStoreCast(
  setting: Setting,
  { newFullStore = newStore }: Partial<FullStoreParts>,
): ReturnType<MultiProtocol["cast"]> {
  const randomness = setting.randomness.stream("quota");
  const quotaBytes = randomness.pick([3, 4, 4]) * keyOverheadBytes + randomness.integer(10, 50);
  const checker = new QuotaChecker(quotaBytes, setting.report);
  const machine = (): KeyValueMachine => {
    const store = newFullStore();
    // No command sets so small a quota.
    store.revisions?.quota.set({ quotaBytes, isQuotaSet: true });
    return store;
  };
  const watched = (operation: Operation): Operation => ({
    ...operation,
    decode(reply) {
      const command = new ByteWriter();
      operation.encode(command);
      try {
        const answer = operation.decode(reply);
        checker.isTold(command.view(), false);
        return answer;
      } catch (failure) {
        if (!(failure instanceof StoreError && failure.reason === "noSpace")) throw failure;
        setting.reached.count("stores-full");
        checker.isTold(command.view(), true);
        throw failure;
      }
    },
  });
  const workload: Workload = {
    ...keyValueWorkload,
    next: (own, unique) => watched(keyValueWorkload.next(own, unique)),
  };
  let checkers: MultiCheckers;
  const cast = newMultiProtocol({
    checkedBy(own) {
      checkers = own;
      own.followRequests(checker);
    },
  }).cast({ ...setting, machine, workload });
  let made = 0;
  return {
    ...cast,
    clients: cast.clients + 1,
    aimedFaults: restartsAfter("transactions-full-again", randomness.stream("restarts")),
    newCaller(surroundings) {
      if (++made <= cast.clients) return cast.newCaller(surroundings);
      return new FillingCaller({
        surroundings,
        access: accessOf(() => checkers.consensus.members.members, setting),
        askReplica: undefined,
        checker,
        watchedSession: (session) => checkers.watchedSession(session),
        reached: setting.reached,
      });
    },
  };
}
