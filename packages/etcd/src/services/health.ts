/** The answers to probes: whether this member answers, and whether the cluster does. */
import { codes, GrpcError } from "../errors.ts";
import { etcdVersion, storageVersion } from "./maintenance.ts";
import { asked } from "../server/asking.ts";
import type { Context, ClusterView } from "./context.ts";
import { failureOf, stateOf } from "./member-state.ts";
import type { Page } from "../server/gateway.ts";

const healthKey = Buffer.from("health");

/** Whether this is the read of `etcdctl endpoint health`. Version 3.4 makes no other call. */
export function isHealthCheck(request: { key: Uint8Array; range_end: Uint8Array; serializable: boolean }): boolean {
  return healthKey.equals(request.key) && request.range_end.length === 0 && !request.serializable;
}

/** This must come before the check of permissions, because etcdctl takes a denied read for a sign of health. */
export async function requireHealth(context: Context): Promise<void> {
  const failure = failureOf(await context.view());
  if (failure !== undefined) throw new GrpcError(codes.unavailable, `synod: ${failure}`);
}

export function healthPages(context: Context): ReadonlyMap<string, Page> {
  const read = async (): Promise<void> => {
    await asked(context.store.status());
    // Without the accounts, all calls are refused.
    await context.access.known();
  };
  const readOwn = async (): Promise<void> => {
    await asked(context.store.status({ consistency: "stale" }));
  };
  /** Each check rejects if it fails. The names are those of etcd 3.6. */
  const checks: Readonly<Record<string, (view: () => Promise<ClusterView>) => Promise<void>>> = {
    data_corruption: async (view) => {
      if ((await view()).alarms?.some(({ alarm }) => alarm === "CORRUPT")) throw new Error("alarm activated: CORRUPT");
    },
    serializable_read: readOwn,
    linearizable_read: async (view) => {
      const failure = failureOf(await view());
      if (failure !== undefined) throw new Error(failure);
      await read();
    },
    non_learner: async (view) => {
      if (context.cluster.membership && (await view()).isLearner === true) throw new Error("not supported for learner");
    },
  };
  /** Runs checks one after the other, except those in the parameter `exclude`. */
  const checked =
    (...names: readonly string[]): Page =>
    async (query) => {
      const excluded = query.getAll("exclude");
      const reasons: string[] = [];
      let status = 200;
      // The checks share one view, because each waits for a member that hangs.
      let viewed: Promise<ClusterView> | undefined;
      for (const name of names.filter((each) => !excluded.includes(each))) {
        try {
          await checks[name]?.(() => (viewed ??= context.view()));
          reasons.push(`[+]${name} ok\n`);
        } catch (failure) {
          status = 503;
          reasons.push(`[-]${name} failed: ${messageOf(failure)}\n`);
        }
      }
      if (status !== 200) return { status, body: reasons.join("") };
      return { status, body: `${query.has("verbose") ? reasons.join("") : ""}ok\n` };
    };
  /** Why the member is not healthy; undefined when it is. */
  const illness = async (query: URLSearchParams): Promise<string | undefined> => {
    const excluded = query.getAll("exclude");
    const isAlone = query.get("serializable") === "true";
    // Both may need a round trip to the leader, and probes usually wait for only a second.
    const reading = (isAlone ? readOwn() : read()).then(
      () => undefined,
      (failure: unknown) => `RANGE ERROR:${messageOf(failure)}`,
    );
    const state = await stateOf(context);
    const alarm = state.alarms.find((each) => !excluded.includes(each.alarm));
    if (alarm !== undefined) return `ALARM ${alarm.alarm}`;
    if (!isAlone && state.leader === 0n) return "RAFT NO LEADER";
    if (!isAlone && state.failedRole !== undefined) return failureOf(state);
    return reading;
  };
  const live = ["serializable_read"];
  const ready = ["data_corruption", "serializable_read", "linearizable_read", "non_learner"];
  return new Map<string, Page>([
    [
      "/health",
      async (query) => {
        const reason = await illness(query).catch(messageOf);
        const isHealthy = reason === undefined;
        return { status: isHealthy ? 200 : 503, body: { health: String(isHealthy), reason: reason ?? "" } };
      },
    ],
    ["/livez", checked(...live)],
    ["/readyz", checked(...ready)],
    ...live.map((name) => [`/livez/${name}`, checked(name)] as const),
    ...ready.map((name) => [`/readyz/${name}`, checked(name)] as const),
    [
      "/version",
      async () => {
        const body = { etcdserver: etcdVersion, etcdcluster: storageVersion, storage: storageVersion };
        return { status: 200, body };
      },
    ],
  ]);
}

function messageOf(failure: unknown): string {
  return failure instanceof Error ? failure.message : String(failure);
}
