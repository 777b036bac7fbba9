/**
 * Serves a few pages over HTTP for health probes and metrics. Each request gets a short answer, and cannot delay or end
 * the node.
 */
import { listeningOptions, showPlace, type Place } from "@synod/transports/internal/network";
import * as Effect from "effect/Effect";
import type * as Scope from "effect/Scope";
import type { IncomingMessage, Server, ServerResponse } from "node:http";
import { clearTimeout, setTimeout } from "node:timers";

// An import would also load the module's WebSocket client, which takes 6 MB in each thread.
const { createServer } = process.getBuiltinModule("node:http");

export interface Page {
  readonly status: 200 | 503;
  /** The content type; plain text by default. */
  readonly type?: string;
  readonly text: string;
}

export type Pages = Readonly<Record<string, () => Page | Promise<Page>>>;

const plain = "text/plain; charset=utf-8";

/** Limits for connections. Health probes are few, and send their request at once. */
const connections = 64;
/** A client may send its requests without waiting for the answers (pipelining), and each answer takes memory. */
const requestsPerConnection = 16;
const patienceMs = 5000;
const bounds = {
  maxHeaderSize: 8 * 1024,
  headersTimeout: patienceMs,
  requestTimeout: patienceMs,
  keepAliveTimeout: patienceMs,
  connectionsCheckingInterval: 1000,
};
/** If the port is in use, it is tried again after this time. */
const retryMs = 5000;

/**
 * Serves pages until the scope closes. Returns the address once it listens. If the port is in use, the node runs
 * without these pages and tries again.
 */
export function serve(
  { host, port }: Place,
  pages: Pages,
  onFailure: (why: string) => void,
): Effect.Effect<() => Place | undefined, never, Scope.Scope> {
  const open = (): { readonly server: Server; close(): void } => {
    const server = createServer(bounds, (request, response) => void answer(pages, request, response));
    server.maxConnections = connections;
    server.maxRequestsPerSocket = requestsPerConnection;
    // Disconnects a client that does not read the answer.
    server.setTimeout(patienceMs);
    let retry: NodeJS.Timeout | undefined;
    let said = "";
    server.on("error", ({ message }) => {
      if (message !== said)
        onFailure(`health and metrics are not available at ${showPlace({ host, port })}: ${message}`);
      said = message;
      // The error may concern only one connection, while the server still listens.
      retry = setTimeout(() => !server.listening && server.listen(listeningOptions({ host, port })), retryMs);
    });
    server.listen(listeningOptions({ host, port }));
    return {
      server,
      close() {
        clearTimeout(retry);
        server.close();
        server.closeAllConnections();
      },
    };
  };
  return Effect.map(
    Effect.acquireRelease(Effect.sync(open), (opened) => Effect.sync(() => opened.close())),
    ({ server }) =>
      () => {
        const bound = server.address();
        return typeof bound === "object" && bound !== null ? { host, port: bound.port } : undefined;
      },
  );
}

async function answer(pages: Pages, request: IncomingMessage, response: ServerResponse): Promise<void> {
  const { method = "", url = "" } = request;
  if (method !== "GET" && method !== "HEAD") {
    return send(response, 405, `expected GET, got ${method}`, { allow: "GET, HEAD", connection: "close" });
  }
  // Node does not apply `maxRequestsPerSocket` to HTTP/1.0. A response has no socket while an earlier one is under way.
  if (request.httpVersion !== "1.1" && response.socket === null)
    return send(response, 503, "wait for each answer before the next request", { connection: "close" });
  // A proxy may pass on the whole URL (RFC 9112, section 3.2.2).
  const path = url.replace(/^https?:\/\/[^/?]*/i, "").replace(/\?.*$/s, "");
  const page = Object.hasOwn(pages, path) ? pages[path] : undefined;
  if (page === undefined) return send(response, 404, `not found; the pages are ${Object.keys(pages).join(", ")}`);
  try {
    const { status, type = plain, text } = await page();
    send(response, status, text, { "content-type": type });
  } catch (failure) {
    send(response, 500, String(failure));
  }
}

function send(
  response: ServerResponse,
  status: number,
  text: string,
  headers: Readonly<Record<string, string>> = {},
): void {
  const body = text.endsWith("\n") ? text : `${text}\n`;
  response.writeHead(status, {
    "content-type": plain,
    "content-length": Buffer.byteLength(body),
    "cache-control": "no-store",
    ...headers,
  });
  response.end(body);
}
