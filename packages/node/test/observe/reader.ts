import { MetricReader } from "@opentelemetry/sdk-metrics";

/** Reads when it is asked to. */
export class Reader extends MetricReader {
  protected override async onForceFlush(): Promise<void> {}
  protected override async onShutdown(): Promise<void> {}
}
