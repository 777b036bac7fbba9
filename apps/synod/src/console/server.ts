/**
 * The HTTP server of the console. It acts with the operator's credentials, so it keeps out other users of this machine by
 * a token, other web pages by their origin, and names that an attacker points to 127.0.0.1 by the header `host`.
 */
import { NoQuorum, NotPermitted, Timeout } from "@synod/calls/internal";
import type { Refusal } from "@synod/cli/console-api";
import { errorMessage } from "@synod/storage/internal";
import { createHash, randomBytes, timingSafeEqual } from "node:crypto";
import { once } from "node:events";
import { createServer, type IncomingMessage } from "node:http";
import type { AddressInfo } from "node:net";
import { buffer } from "node:stream/consumers";
import type { PageFile } from "../built-page.ts";
import { Asked, BadRequest, parseJson } from "./request.ts";

type Handlers = Readonly<Record<string, (asked: Asked) => Promise<object>>>;

export interface Site {
  readonly files: ReadonlyMap<string, PageFile>;
  readonly views: Handlers;
  readonly actions: Handlers;
}

export interface Served {
  /** The token is in the fragment, which browsers send to no server, also not as a referrer. */
  readonly link: string;
  close(): void;
}

/** Room for the largest signal, also after JSON has escaped it. */
const maxBodyBytes = 1024 ** 2;
/** An address may have a key in it, for which Node's default of 16 KiB is too little. */
const maxHeaderBytes = 1024 ** 2;
/** Pages and cut values keep answers far below this. */
const maxAnswerBytes = 16 * 1024 ** 2;
const maxConnections = 256;

const safetyHeaders = {
  "content-security-policy":
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src data:; connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'",
  "cross-origin-opener-policy": "same-origin",
  "cross-origin-resource-policy": "same-origin",
  "referrer-policy": "no-referrer",
  "x-content-type-options": "nosniff",
  "cache-control": "no-store",
};

/** Port 0 means any free port. */
export async function serve(site: Site, port: number): Promise<Served> {
  const token = randomBytes(24).toString("base64url");
  const server = createServer({ maxHeaderSize: maxHeaderBytes }, (request, response) => {
    const left = new AbortController();
    response.once("close", () => left.abort());
    const send = (status: number, { type, bytes }: PageFile): void =>
      void response.writeHead(status, { ...safetyHeaders, "content-type": type }).end(bytes);
    answer(site, token, request, left.signal).then(
      (file) => send(200, file),
      (failure: unknown) => send(statusOf(failure), jsonOf({ error: errorMessage(failure) } satisfies Refusal)),
    );
  });
  server.maxConnections = maxConnections;
  await once(server.listen(port, "127.0.0.1"), "listening").catch((cause: unknown) => {
    throw new Error(`${errorMessage(cause)}; name another port with --port`, { cause });
  });
  return {
    link: `http://127.0.0.1:${(server.address() as AddressInfo).port}/#token=${token}`,
    close: () => server.close().closeAllConnections(),
  };
}

async function answer(site: Site, token: string, request: IncomingMessage, signal: AbortSignal): Promise<PageFile> {
  requireOwnOrigin(request);
  const [path = "", ...query] = (request.url ?? "").split("?");
  // The files are the same for everybody, and have no data.
  const file = request.method === "GET" ? site.files.get(path) : undefined;
  if (file !== undefined) return file;
  requireToken(request, token);
  const handlers = request.method === "GET" ? site.views : request.method === "POST" ? site.actions : {};
  const [, handler] = Object.entries(handlers).find(([name]) => path === `/api/${name}`) ?? [];
  if (handler === undefined) throw new BadRequest("there is no such view or action", 404);
  const fields = request.method === "GET" ? new URLSearchParams(query.join("?")) : await readFields(request);
  const json = jsonOf(await handler(new Asked(fields, { signal })));
  if (json.bytes.length <= maxAnswerBytes) return json;
  throw new RangeError(`the answer has more than ${maxAnswerBytes} bytes; read it with the commands of synod`);
}

/** The port may differ from the server's, as behind a tunnel of SSH. */
function requireOwnOrigin({ headers: { host = "", origin } }: IncomingMessage): void {
  if (!/^(127\.0\.0\.1|localhost)(:\d+)?$/.test(host)) {
    throw new BadRequest("the console answers only to the names 127.0.0.1 and localhost", 403);
  }
  if (origin !== undefined && origin !== `http://${host}`) {
    throw new BadRequest("the console answers only to its own page", 403);
  }
}

function requireToken({ headers: { authorization = "" } }: IncomingMessage, token: string): void {
  // Hashes have equal lengths, so the time tells nothing about the token.
  const hashOf = (text: string): Buffer => createHash("sha256").update(text).digest();
  if (timingSafeEqual(hashOf(authorization), hashOf(`Bearer ${token}`))) return;
  throw new BadRequest("Open the link that the console has printed. It has a new one after each start.", 401);
}

/** Node reads no more of a body than its declared length. */
async function readFields(request: IncomingMessage): Promise<readonly (readonly [string, unknown])[]> {
  if (!(Number(request.headers["content-length"]) <= maxBodyBytes)) {
    throw new BadRequest(`a request must declare its length, and may have ${maxBodyBytes} bytes`, 413);
  }
  return Object.entries(Object(parseJson("the request", String(await buffer(request)))));
}

function statusOf(failure: unknown): number {
  if (failure instanceof BadRequest) return failure.status;
  if (failure instanceof NotPermitted) return 403;
  return failure instanceof Timeout || failure instanceof NoQuorum ? 503 : 422;
}

function jsonOf(value: object): PageFile {
  return { type: "application/json", bytes: Buffer.from(JSON.stringify(value)) };
}
