/** Counts the calls of gRPC, for metrics. */
import { performance } from "node:perf_hooks";
import { codes, GrpcError, nameOfCode } from "../errors.ts";
import type { Call, Frame, Method } from "./method.ts";
import { mapped } from "./requests.ts";

export interface MethodCounts {
  readonly service: string;
  readonly method: string;
  readonly type: "unary" | "server_stream" | "bidi_stream";
  started: number;
  /** The calls that have ended, by the name of their code. */
  readonly handled: Map<string, number>;
  /** These calls by their duration: a count for each of `boundsSeconds`, and one for longer calls. */
  readonly durations: { readonly counts: number[]; seconds: number };
}

/** The other streams have only one request. */
const bidirectional = ["Watch", "LeaseKeepAlive"];

export class CallCounts {
  /** The same as in etcd. */
  readonly boundsSeconds = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];
  readonly methods: MethodCounts[] = [];
  receivedBytes = 0;
  sentBytes = 0;

  /** The same method, whose calls are counted. As in etcd, calls with JSON count, too, but their bytes do not. */
  counting(method: Method): Method {
    const [, service = "", name = ""] = method.path.split("/");
    const type = method.kind === "unary" ? "unary" : bidirectional.includes(name) ? "bidi_stream" : "server_stream";
    const durations = { counts: [...this.boundsSeconds, Infinity].map(() => 0), seconds: 0 };
    const counts: MethodCounts = { service, method: name, type, started: 0, handled: new Map([["OK", 0]]), durations };
    this.methods.push(counts);
    const sent = (answer: Frame): Frame => {
      if (Buffer.isBuffer(answer)) this.sentBytes += answer.length;
      else for (const { length } of answer) this.sentBytes += length;
      return answer;
    };
    const received = (request: Buffer): Buffer => {
      this.receivedBytes += request.length;
      return request;
    };
    if (method.kind === "unary") {
      return {
        ...method,
        kind: "unary",
        callBinary: (request, call, outcome) => {
          const since = begin(counts);
          method.callBinary(received(request), call, {
            answered: (answer) => {
              this.#end(counts, since, "OK");
              sent(answer);
              outcome.answered(answer);
            },
            failed: (failure) => {
              this.#end(counts, since, codeOf(failure));
              outcome.failed(failure);
            },
          });
        },
        callJson: (request: unknown, call: Call) => this.#count(counts, call, () => method.callJson(request, call)),
      };
    }
    return {
      ...method,
      kind: "stream",
      callBinary: (requests, send, call) =>
        this.#count(counts, call, () =>
          method.callBinary(mapped(requests, received), (answer, owned) => send(sent(answer), owned), call),
        ),
      callJson: (requests, send, call) => this.#count(counts, call, () => method.callJson(requests, send, call)),
    };
  }

  async #count<Answer>(counts: MethodCounts, call: Call, run: () => Promise<Answer>): Promise<Answer> {
    const since = begin(counts);
    let code = "OK";
    try {
      return await run();
    } catch (failure) {
      // A client that leaves a stream is no failure of the server.
      code = codeOf(failure);
      if (code !== "Canceled" && counts.type !== "unary" && call.signal.aborted) code = "Canceled";
      throw failure;
    } finally {
      this.#end(counts, since, code);
    }
  }

  #end({ handled, durations }: MethodCounts, since: number, code: string): void {
    const seconds = (performance.now() - since) / 1000;
    let index = 0;
    while ((this.boundsSeconds[index] ?? Infinity) < seconds) index += 1;
    handled.set(code, (handled.get(code) ?? 0) + 1);
    durations.counts[index] = (durations.counts[index] ?? 0) + 1;
    durations.seconds += seconds;
  }
}

/** Counts a call, and returns the time. */
function begin(counts: MethodCounts): number {
  counts.started += 1;
  return performance.now();
}

function codeOf(failure: unknown): string {
  const code = failure instanceof GrpcError ? failure.code : codes.unknown;
  return code === codes.cancelled ? "Canceled" : nameOfCode(code);
}
