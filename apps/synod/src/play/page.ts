/** Serves the built playground to this machine only. */
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { fileURLToPath } from "node:url";
import * as Effect from "effect/Effect";
import type * as Scope from "effect/Scope";
import { ProgramError } from "@synod/cli/failure";
import { readBuiltPage, type PageFile } from "../built-page.ts";
import { pagesOf } from "./chapter-pages.ts";

/** The page is beside this program, both in the workspace and in the package `synod`. */
const built = fileURLToPath(new URL("../../../playground/dist/page/", import.meta.url));

/**
 * Serves the page until the scope closes, and returns its address. Port 0 means any free port. Fails when the port is
 * in use.
 */
export const servePage = Effect.fnUntraced(function* (
  port: number,
): Effect.fn.Return<string, ProgramError, Scope.Scope> {
  const files = yield* Effect.try({ try: () => readPage(), catch: notBuilt });
  const server = yield* Effect.acquireRelease(listen(port, files), (open) =>
    Effect.sync(() => {
      open.close();
      open.closeAllConnections();
    }),
  );
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
});

/**
 * The files by their paths from the root of the address, which previews of links need if it is known.
 * @throws Error when the page is missing or incomplete
 */
export function readPage(folder = built, address?: URL): ReadonlyMap<string, PageFile> {
  const { page, index } = readBuiltPage(folder);
  for (const [name, text] of pagesOf(index.bytes.toString(), address)) {
    page.set(`/${name}`, { type: index.type, bytes: Buffer.from(text) });
  }
  return page;
}

function notBuilt(failure: unknown): ProgramError {
  const why = failure instanceof Error ? failure.message : String(failure);
  return new ProgramError({ message: `play: the page cannot be read: ${why}; build it with npm run assemble` });
}

function listen(port: number, files: ReadonlyMap<string, PageFile>): Effect.Effect<Server, ProgramError> {
  return Effect.callback((resume) => {
    const server = createServer((request, response) => answer(files, request, response));
    server.once("error", ({ message }) =>
      resume(Effect.fail(new ProgramError({ message: `play: ${message}; name another port with --port` }))),
    );
    server.listen(port, "127.0.0.1", () => resume(Effect.succeed(server)));
  });
}

function answer(
  files: ReadonlyMap<string, PageFile>,
  { method, url = "/" }: IncomingMessage,
  to: ServerResponse,
): void {
  const [path = "/"] = url.split("?");
  const file = files.get(path === "/" ? "/index.html" : path);
  if (method !== "GET" && method !== "HEAD") to.writeHead(405, { allow: "GET, HEAD" }).end();
  else if (file === undefined) to.writeHead(404, { "content-type": "text/plain" }).end("there is no such file\n");
  else {
    const headers = { "content-type": file.type, "content-length": file.bytes.length, "cache-control": "no-cache" };
    to.writeHead(200, headers).end(method === "HEAD" ? undefined : file.bytes);
  }
}
