import type { CallCounts, MemberState, MethodCounts } from "@synod/etcd/internal";
import { expect, test } from "vitest";
import { metricsFor } from "../src/etcd/metrics.ts";
import type { Metric } from "../src/observe/metrics/metric.ts";

test("calls that wait by design are counted, but cannot fire the alert for slow requests", () => {
  const names = ["Put", "Lock", "Unlock", "Campaign", "Authenticate"];
  const methods = names.map((method): MethodCounts => {
    const durations = { counts: [0, 1], seconds: 3 };
    return { service: "any", method, type: "unary", started: 1, handled: new Map([["OK", 1]]), durations };
  });
  const calls = { methods, boundsSeconds: [0.1] } as CallCounts;
  const metrics = metricsFor({ state: {} as MemberState, calls, probes: [] });
  const methodsIn = (name: string) => {
    const samples = metrics.find((each) => each.name === name)?.read({} as Parameters<Metric["read"]>[0]) ?? [];
    return [...new Set(samples.map(({ labels }) => labels?.["grpc_method"]))];
  };
  expect(methodsIn("grpc_server_handled_total")).toEqual(names);
  expect(methodsIn("grpc_server_handling_seconds")).toEqual(["Put", "Unlock"]);
});
