import { once } from "node:events";
import { createServer, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test, vi } from "vitest";
import { openTarget } from "../src/backup/continuous/open.ts";

type Answer = (response: ServerResponse) => unknown;

const fails = (status: number) => (response: ServerResponse) => response.writeHead(status).end();
const isCut: Answer = (response) =>
  response.writeHead(200, { "content-length": 9 }).write("half", () => response.destroy());
const gives = (text: string) => (response: ServerResponse) => response.end(text);
const lists = (key: string) => gives(`<ListBucketResult><Contents><Key>${key}</Key></Contents></ListBucketResult>`);

/** A bucket whose server gives these answers, one for each request. */
async function bucket(prefix: string, ...answers: Answer[]) {
  const server = createServer((_, response) => answers.shift()?.(response)).listen(0, "127.0.0.1");
  await once(server, "listening");
  vi.stubEnv("AWS_ACCESS_KEY_ID", "user");
  vi.stubEnv("AWS_SECRET_ACCESS_KEY", "secret");
  onTestFinished(() => {
    vi.unstubAllEnvs();
    server.close().closeAllConnections();
  });
  const { port } = server.address() as AddressInfo;
  return openTarget({ target: `s3://backups/${prefix}`, endpoint: `http://127.0.0.1:${port}` });
}

test("a read and a list are repeated after an error of the server or of the connection", async () => {
  const target = await bucket("one", fails(503), isCut, gives("contents"), fails(500), lists("one/file"));
  expect(await target.read("file")).toEqual(new TextEncoder().encode("contents"));
  expect(await target.list("")).toEqual(["file"]);
});

test("a read fails with the reason of its fourth attempt, and at once if it is refused", async () => {
  const target = await bucket("one", fails(503), fails(429), fails(500), isCut, fails(403));
  await expect(target.read("file")).rejects.toThrow("has closed the connection");
  await expect(target.read("file")).rejects.toThrow(/403.*and the region$/);
});

test("a read is repeated after a timeout, but not after a second one", async () => {
  let limit = new AbortController();
  const timeout = vi.spyOn(AbortSignal, "timeout").mockImplementation(() => (limit = new AbortController()).signal);
  onTestFinished(() => timeout.mockRestore());
  const timesOut = () => limit.abort(new DOMException("too late", "TimeoutError"));
  const target = await bucket("one", timesOut, gives("contents"), timesOut, timesOut, gives("too late"));
  expect(await target.read("file")).toEqual(new TextEncoder().encode("contents"));
  await expect(target.read("file")).rejects.toThrow("has not answered within 30 s");
});

test("a list continues after the 1,000 entries of one answer", async () => {
  const names = Array.from({ length: 1000 }, (_, index) => `folder${index}`);
  const folders = names.map((name) => `<CommonPrefixes><Prefix>one/${name}/</Prefix></CommonPrefixes>`).join("");
  const more = "<IsTruncated>true</IsTruncated><NextContinuationToken>a+b/c=</NextContinuationToken>";
  const rest: Answer = (response) =>
    (response.req.url?.includes("continuation-token=a%2Bb%2Fc%3D") ? lists("one/last") : fails(400))(response);
  const target = await bucket("one", gives(`<ListBucketResult>${more}${folders}</ListBucketResult>`), rest);
  expect(await target.list("")).toEqual([...names, "last"]);
});

test("errors name the prefix if it has characters with which servers fail", async () => {
  const target = await bucket(`bob's "a"`, fails(403), lists("bob's &#34;a&#34;/file"));
  await expect(target.list("")).rejects.toThrow(/403.*use only letters/);
  await expect(target.list("")).rejects.toThrow(/the server lists it as .*use only letters/);
});
