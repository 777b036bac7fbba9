/**
 * Runs h2spec, a conformance suite for HTTP/2, against a node on this machine: `npm run test:h2spec`. It needs Go, which
 * downloads and builds the suite. Arguments go to h2spec, for example `http2/6.5`.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { startSynod } from "../packages/etcd/test/synod-server.ts";

await using server = await startSynod();
// A route that reads its request. An earlier answer would end a stream before its wrong frames arrive.
const target = ["--host", "127.0.0.1", "--port", String(server.port), "--path", "/v3/maintenance/status"];
const suite = spawn("go", ["tool", "h2spec", ...target, "--strict", "--timeout", "5", ...process.argv.slice(2)], {
  cwd: join(import.meta.dirname, "h2spec"),
  stdio: "inherit",
});
try {
  const [code] = (await once(suite, "exit")) as [number | null];
  process.exitCode = code ?? 1;
} catch (failure) {
  console.error(`h2spec needs Go on the PATH (https://go.dev/dl): ${String(failure)}`);
  process.exitCode = 1;
}
