/** A program whose worker takes jobs and never ends them. */
import { connect } from "@synod/client";

const [queue = "", ...endpoints] = process.argv.slice(2);
const cluster = await connect({ endpoints, tls: "plain", deadlineMs: Infinity });
cluster.queue(queue).work(() => new Promise(() => undefined), { concurrency: 3, visibilityTimeoutMs: 3000 });
