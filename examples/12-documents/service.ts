// One of three instances of a service for documents. Each runs the same command, with its port and its provider:
// SYNOD_PEERS=a.example,b.example,c.example SYNOD_SECRET_FILE=secret SYNOD_DATA=data node service.ts 8001 https://ai.example
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import type { IncomingMessage, ServerResponse } from "node:http";
import { Readable } from "node:stream";
import { joinCluster, RunNotFound } from "synod";
import type { StepAttempt } from "synod";

const [port, provider] = process.argv.slice(2);
const page = readFileSync(new URL("chat.html", import.meta.url));
const payingTenants = new Set(["gold"]);
const cluster = await joinCluster();

async function post(path: string, body: unknown, { key, signal }: StepAttempt): Promise<Response> {
  const request = { method: "POST", headers: { "idempotency-key": key }, body: JSON.stringify(body), signal };
  const response = await fetch(`${provider}/${path}`, request);
  if (!response.ok) throw new Error(`${path}: the provider has answered ${response.status}`);
  return response;
}

const upload = cluster.workflow("upload", async (run, { tenant, pages }: { tenant: string; pages: string[] }) => {
  const options = {
    concurrency: { key: `tenant/${tenant}`, max: 3 },
    rate: { key: "ocr", max: 12, perMs: 2000 }, // all tenants share the provider's rate
    priority: payingTenants.has(tenant) ? 1 : 0,
    timeoutMs: 60_000,
  };
  const read = (image: string) => async (attempt: StepAttempt) => (await post(`ocr/${tenant}`, image, attempt)).text();
  const texts = await Promise.all(pages.map((image) => run.step("read page", read(image), options)));
  return (await run.waitFor("approved", { timeoutMs: 7 * 86_400_000 })) ? texts : "not approved";
});

type Turn = { id: string; question: string; answer?: string };

/** Asks the model, and emits its tokens as they come. After a stop, it returns what it has. */
async function reply(turns: Turn[], attempt: StepAttempt): Promise<string> {
  let answer = "";
  await attempt.emit({ question: turns.at(-1)?.question });
  try {
    const { body } = await post("model", turns, attempt);
    for await (const token of body?.pipeThrough(new TextDecoderStream()) ?? []) {
      answer += token;
      await attempt.emit({ token });
    }
  } catch (error) {
    if (!attempt.signal.aborted) throw error;
  }
  return answer;
}

const chat = cluster.workflow("chat", async (run, turns: Turn[]) => {
  while (!run.isLong) {
    const { name, value } = await run.waitFor(["message", "stop"]); // takes a stop that came too late for its answer
    const turn = value as Turn;
    if (name === "stop" || turns.some(({ id }) => id === turn.id)) continue; // a request may be repeated
    const answer = await run.step("answer", (attempt) => reply([...turns, turn], attempt), { until: "stop" });
    turns = [...turns, { ...turn, answer: answer?.slice(0, 4000) ?? "" }].slice(-10); // what the model remembers
  }
  return run.continueWith(turns);
});

/** Server-sent events. Their ids are the offsets, so a reader can resume on any instance. */
async function stream(id: string, lastId: unknown, response: ServerResponse): Promise<void> {
  const position = lastId === undefined ? {} : { from: Number(lastId) + 1 };
  const left = new AbortController();
  response.once("close", () => left.abort());
  response.writeHead(200, { "content-type": "text/event-stream" }).flushHeaders();
  for await (const { offset, key, isRepeat, value } of chat.events(id, { ...position, signal: left.signal })) {
    const event = `id: ${offset}\ndata: ${JSON.stringify({ key, isRepeat, value })}\n\n`;
    if (!response.write(event)) await once(response, "drain", { signal: left.signal });
  }
}

/**
 * /upload/TENANT/ID?page=IMAGE&page=IMAGE, /approve/TENANT/ID, /document/TENANT/ID and /documents/TENANT;
 * /chat/TENANT/ID is a page that uses /say/TENANT/ID?id=ID&text=TEXT, /stop/TENANT/ID and /events/TENANT/ID.
 * A real service takes the tenant from the login.
 */
async function serve({ url, headers }: IncomingMessage, response: ServerResponse): Promise<unknown> {
  const { pathname, searchParams } = new URL(`http://localhost${url}`);
  const [, action, tenant = "", name = ""] = pathname.split("/");
  const id = `${tenant}/${name}`;
  const tags = { tenant };
  if (action === "upload") return (await upload.start({ tenant, pages: searchParams.getAll("page") }, { id, tags })).id;
  if (action === "approve") return upload.signal(id, "approved");
  if (action === "document") return upload.get(id);
  if (action === "documents")
    return Readable.from(upload.list({ tags, isNewestFirst: true }))
      .take(100)
      .toArray();
  if (action === "chat") return void response.writeHead(200, { "content-type": "text/html" }).write(page);
  if (action === "stop") return chat.signal(id, "stop");
  if (action !== "say" && action !== "events") return void response.writeHead(404);
  await chat.start([], { id, tags }); // the same id starts one run
  if (action === "events") return stream(id, headers["last-event-id"], response);
  const turn = { id: searchParams.get("id"), question: searchParams.get("text") };
  if (!turn.id || !turn.question) throw new RangeError("a message needs an id and a text");
  return chat.signal(id, "message", turn);
}

const server = createServer((request, response) => {
  serve(request, response).then(
    (answer) => response.end(JSON.stringify(answer)),
    (error) => {
      const status = error instanceof RunNotFound ? 404 : error instanceof RangeError ? 400 : 503;
      if (response.headersSent) response.destroy(); // the reader has left, or connects again
      else response.writeHead(status).end(JSON.stringify(String(error)));
    },
  );
}).listen(Number(port), "127.0.0.1", () => console.log("listening at", server.address()));
process.once("SIGTERM", () => {
  server.close().closeAllConnections(); // readers resume elsewhere
  void cluster.close(); // the other instances continue its runs at once
});
