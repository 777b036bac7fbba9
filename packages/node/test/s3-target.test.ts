import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test, vi } from "vitest";
import { openTarget } from "../src/backup/continuous/open.ts";

type Answer = (response: ServerResponse) => unknown;

const fails = (status: number) => (response: ServerResponse) => response.writeHead(status).end();
const says = (status: number, code: string, message: string) => (response: ServerResponse) =>
  response.writeHead(status).end(`<Error><Code>${code}</Code><Message>${message}</Message></Error>`);
const isCut: Answer = (response) =>
  response.writeHead(200, { "content-length": 9 }).write("half", () => response.destroy());
const gives = (text: string) => (response: ServerResponse) => response.end(text);
const listing = (content: string) => gives(`<ListBucketResult>${content}</ListBucketResult>`);
const lists = (...keys: string[]) => listing(keys.map((key) => `<Contents><Key>${key}</Key></Contents>`).join(""));

/** The requests of the current test. */
let requests: IncomingMessage[] = [];
const asked = (): string[] => requests.map(({ method, url }) => `${method} ${url?.replace(/\/?\?.*/, "")}`);

/** A bucket whose server gives these answers, one for each request. */
async function bucket(path: string, ...answers: Answer[]) {
  requests = [];
  const server = createServer((request, response) => {
    requests.push(request);
    request.resume().on("end", () => answers.shift()?.(response));
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  vi.stubEnv("AWS_ACCESS_KEY_ID", "user");
  vi.stubEnv("AWS_SECRET_ACCESS_KEY", "secret");
  onTestFinished(() => {
    vi.unstubAllEnvs();
    server.close().closeAllConnections();
  });
  const { port } = server.address() as AddressInfo;
  return openTarget({ target: `s3://${path}`, endpoint: `http://127.0.0.1:${port}` });
}

test("a read and a list are repeated after an error of the server or of the connection", async () => {
  const target = await bucket("backups/one", fails(503), isCut, gives("contents"), fails(500), lists("one/file"));
  expect(await target.read("file")).toEqual(new TextEncoder().encode("contents"));
  expect(await target.list("")).toEqual(["file"]);
});

test("a read fails with the reason of its fourth attempt, and at once if it is refused", async () => {
  const target = await bucket("backups/one", fails(503), fails(429), fails(500), isCut, fails(403));
  await expect(target.read("file")).rejects.toThrow("has closed the connection");
  await expect(target.read("file")).rejects.toThrow(/403.*and the region$/);
});

test("a read is repeated after a timeout, but not after a second one", async () => {
  let limit = new AbortController();
  const timeout = vi.spyOn(AbortSignal, "timeout").mockImplementation(() => (limit = new AbortController()).signal);
  onTestFinished(() => timeout.mockRestore());
  const timesOut = () => limit.abort(new DOMException("too late", "TimeoutError"));
  const target = await bucket("backups/one", timesOut, gives("contents"), timesOut, timesOut, gives("too late"));
  expect(await target.read("file")).toEqual(new TextEncoder().encode("contents"));
  await expect(target.read("file")).rejects.toThrow("has not answered within 30 s");
});

test("a list continues after the 1,000 entries of one answer", async () => {
  const names = Array.from({ length: 1000 }, (_, index) => `folder${index}`);
  const folders = names.map((name) => `<CommonPrefixes><Prefix>one/${name}/</Prefix></CommonPrefixes>`).join("");
  const more = "<IsTruncated>true</IsTruncated><NextContinuationToken>a+b/c=</NextContinuationToken>";
  const rest: Answer = (response) =>
    (response.req.url?.includes("continuation-token=a%2Bb%2Fc%3D") ? lists("one/last") : fails(400))(response);
  const target = await bucket("backups/one", listing(more + folders), rest);
  expect(await target.list("")).toEqual([...names, "last"]);
});

test("errors name the prefix if it has characters with which servers fail", async () => {
  const target = await bucket(`backups/bob's "a"`, fails(403), lists("bob%27s/file"));
  await expect(target.list("")).rejects.toThrow(/403.*use only letters/);
  await expect(target.list("")).rejects.toThrow(/the server lists it as .*use only letters/);
});

test("a write has a checksum, and is repeated after an error of the server", async () => {
  const target = await bucket("backups/one", says(503, "SlowDown", "Reduce your request rate."), gives(""));
  await target.write("file", [Buffer.from("a"), Buffer.from("bc")]);
  expect(asked()).toEqual(["PUT /backups/one/file", "PUT /backups/one/file"]);
  // The MD5 of "abc", from RFC 1321.
  const checksum = Buffer.from("900150983cd24fb0d6963f7d28e17f72", "hex").toString("base64");
  expect(requests[1]?.headers).toMatchObject({ "content-md5": checksum, "content-length": "3" });
});

test("a folder is removed file by file, also if one is already gone", async () => {
  const target = await bucket("backups", lists("old/a", "old/b"), fails(204), says(404, "NoSuchKey", "It is gone."));
  await target.removeFolder("old");
  expect(asked().sort()).toEqual(["DELETE /backups/old/a", "DELETE /backups/old/b", "GET /backups"]);
});

test("an error has the message of the server, and a missing bucket is no missing file", async () => {
  const answers = [says(400, "ExpiredToken", "The token has expired."), says(404, "NoSuchBucket", "None."), fails(404)];
  const page: Answer = (response) => response.writeHead(413).end("<html><body><hr>Too large</body></html>");
  const target = await bucket("backups", ...answers, page);
  await expect(target.write("file", [])).rejects.toThrow(/answers 400: ExpiredToken: The token has expired$/);
  await expect(target.read("file")).rejects.toThrow("there is no such bucket");
  expect(await target.read("file")).toBeUndefined();
  await expect(target.write("file", [])).rejects.toThrow(/answers 413$/);
});

test("a redirect is not followed", async () => {
  const target = await bucket("backups", (response) => response.writeHead(307, { location: "/other" }).end());
  await expect(target.read("file")).rejects.toThrow("answers 307; check the endpoint and the region");
});

test("a session token is sent and signed", async () => {
  vi.stubEnv("AWS_SESSION_TOKEN", "token\r\n");
  await (await bucket("backups", lists())).list("");
  expect(requests[0]?.headers["x-amz-security-token"]).toBe("token");
  expect(requests[0]?.headers.authorization).toMatch(/SignedHeaders=\S*x-amz-security-token/);
});

// The host 127.0.0.1 begins with the name of the bucket 127.
test.each([
  ["is that bucket", [listing("<Name>127</Name>")], "/file"],
  ["lists all buckets", [gives("<ListAllMyBucketsResult><Buckets/></ListAllMyBucketsResult>"), lists()], "/127/file"],
  ["refuses to list all buckets", [fails(403), lists()], "/127/file"],
])("a host that begins with the name of the bucket, and %s", async (_, answers, path) => {
  const target = await bucket("127", fails(403), fails(403), ...answers, gives(""), gives(""));
  await expect(target.write("file", [])).rejects.toThrow("403");
  await target.write("file", []);
  await target.remove("file");
  expect(asked().slice(-2)).toEqual([`PUT ${path}`, `DELETE ${path}`]);
});
