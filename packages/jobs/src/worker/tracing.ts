/** Spans for OpenTelemetry. Its API does nothing until a program sets it up, and then no trace is stored. */
import { context, isSpanContextValid, SpanKind, SpanStatusCode, trace } from "@opentelemetry/api";
import type { Attributes, Context, Span } from "@opentelemetry/api";
import { textOf } from "@synod/machines/internal";

const tracerName = "synod";

/** Runs the call that stores a job or a run in a span. The call gets what its attempts need to continue the trace. */
export function traceStart<Result>(
  name: string,
  attributes: Attributes,
  store: (parent: string | undefined) => Promise<Result>,
): Promise<Result> {
  const span = trace.getTracer(tracerName).startSpan(name, { kind: SpanKind.PRODUCER, attributes });
  const own = span.spanContext();
  if (!isSpanContextValid(own)) return store(undefined);
  return endAfter(span, () => store(`${own.traceId}-${own.spanId}-${own.traceFlags}`));
}

/** Runs an attempt in a span. @param parent what `traceStart` has given */
export function traceAttempt(
  name: string,
  attributes: Attributes,
  parent: string | undefined,
  perform: () => unknown,
): unknown {
  const outer = contextOf(parent);
  const span = trace.getTracer(tracerName).startSpan(name, { kind: SpanKind.CONSUMER, attributes }, outer);
  if (!isSpanContextValid(span.spanContext())) return perform();
  return endAfter(span, () => context.with(trace.setSpan(outer, span), perform));
}

function contextOf(parent: string | undefined): Context {
  if (parent === undefined) return context.active();
  const [traceId = "", spanId = "", flags] = parent.split("-");
  return trace.setSpanContext(context.active(), { traceId, spanId, traceFlags: Number(flags), isRemote: true });
}

async function endAfter<Result>(span: Span, perform: () => Result): Promise<Awaited<Result>> {
  try {
    return await perform();
  } catch (failure) {
    span.recordException(failure instanceof Error ? failure : textOf(failure));
    span.setStatus({ code: SpanStatusCode.ERROR, message: textOf(failure) });
    throw failure;
  } finally {
    span.end();
  }
}
