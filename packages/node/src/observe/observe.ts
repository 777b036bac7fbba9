/**
 * Reports the state of a node over HTTP, and to a meter if there is one.
 */
import type { Meter } from "@opentelemetry/api";
import type { Place } from "@synod/transports/network";
import * as Effect from "effect/Effect";
import type * as Scope from "effect/Scope";
import { serve, type Page, type Pages } from "./http.ts";
import type { Observer } from "./observer.ts";
import { attachMeter } from "./open-telemetry.ts";
import { prometheusContentType, prometheusText } from "./prometheus.ts";
import { whyNotReady } from "./readiness.ts";

/** Serves the pages until the scope closes. Returns the address once it listens. */
export const observe = Effect.fnUntraced(function* (
  observer: Observer,
  place: Place,
  meter: Meter | undefined,
  onFailure: (why: string) => void,
): Effect.fn.Return<() => Place | undefined, never, Scope.Scope> {
  if (meter !== undefined) {
    yield* Effect.acquireRelease(
      Effect.sync(() => attachMeter(meter).add(observer)),
      (observers) => Effect.sync(() => observers.delete(observer)),
    );
  }
  return yield* serve(place, pagesOf(observer), onFailure);
});

const alive = (): Page => ({ status: 200, text: "ok" });
const notReady = (why: string): Page => ({ status: 503, text: `not ready: ${why}` });

/** The pages of a peer that has no node yet. Without metrics, Prometheus would report it as down. */
export function waitingPages(why: () => string): Pages {
  return {
    "/healthz": alive,
    "/readyz": () => notReady(why()),
    "/metrics": () => ({ status: 200, type: prometheusContentType, text: "# TYPE synod_ready gauge\nsynod_ready 0\n" }),
  };
}

function pagesOf(observer: Observer): Pages {
  return {
    "/healthz": alive,
    async "/readyz"() {
      const why = whyNotReady(await observer.look());
      return why === undefined ? { status: 200, text: "ready" } : notReady(why);
    },
    async "/metrics"() {
      return { status: 200, type: prometheusContentType, text: await prometheusText(await observer.look()) };
    },
  };
}
