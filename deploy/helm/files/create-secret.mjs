// Creates the Secret unless it exists. A template cannot do that: tools that only render it would get a new secret each time.
import { randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";

const { SECRET, SECRET_NAME, POD_NAMESPACE, TOKEN_FILE, KUBERNETES_SERVICE_HOST, KUBERNETES_SERVICE_PORT } =
  process.env;
if (SECRET === undefined) {
  const host = KUBERNETES_SERVICE_HOST.includes(":") ? `[${KUBERNETES_SERVICE_HOST}]` : KUBERNETES_SERVICE_HOST;
  const answer = await fetch(`https://${host}:${KUBERNETES_SERVICE_PORT}/api/v1/namespaces/${POD_NAMESPACE}/secrets`, {
    method: "POST",
    headers: { authorization: `Bearer ${readFileSync(TOKEN_FILE, "utf8")}`, "content-type": "application/json" },
    body: JSON.stringify({ metadata: { name: SECRET_NAME }, stringData: { secret: randomBytes(32).toString("hex") } }),
  });
  // 409 means that another pod was faster.
  if (!answer.ok && answer.status !== 409) throw new Error(`cannot create the Secret: ${await answer.text()}`);
}
