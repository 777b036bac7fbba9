import { Server, type ListenOptions } from "node:net";
import { expect, onTestFinished, test, vi } from "vitest";
import { Listener } from "../src/server/listener.ts";

test("a listener for all addresses serves IPv4 on a system without IPv6", async () => {
  // As Node does there: it fails for "::", and uses IPv4 if no host is named.
  const listen = vi.spyOn(Server.prototype, "listen").mockImplementationOnce(function (this: Server, given, done) {
    const { host, port }: ListenOptions = given;
    if (host === "::") throw Object.assign(new Error("address family not supported"), { code: "EAFNOSUPPORT" });
    return this.listen({ host: "127.0.0.1", port }, done);
  });
  onTestFinished(() => listen.mockRestore());
  const listener = await Listener.open({
    ...{ host: "::", port: 0, onStream: () => undefined },
    onRequest: (_, response) => response.end("served"),
  });
  onTestFinished(() => listener.close());
  expect(await (await fetch(`http://127.0.0.1:${listener.port}`)).text()).toBe("served");
});
