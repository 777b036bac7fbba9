/** The script of a worker thread of a cluster in one process. The supervisor tells it which roles to run. */
import { MessagePortTransport } from "@synod/transports/message-port";
import { workerData } from "node:worker_threads";
import type { ThreadSettings, WorkerControl } from "./control.ts";
import { MemberFacts } from "./member-facts.ts";
import { notifyParent, obeyParent } from "./parent.ts";
import { routes } from "./placement.ts";
import { loadProtocol } from "./protocols/index.ts";
import { RunningRoles } from "./running-roles.ts";

const settings: ThreadSettings = workerData;
const ports = new MessagePortTransport({ bell: settings.bell });
const facts = new MemberFacts(settings.quota);
const thread = new RunningRoles({
  protocol: await loadProtocol(settings.protocol),
  paths: { transport: ports, checksum: false, route: routes[settings.placement] },
  // The threads that sign need the event loop.
  waiting: settings.signs ? undefined : ports,
  facts,
  members: (members, absent) => facts.setMembers(members, absent),
  notify: notifyParent,
});

obeyParent<WorkerControl>({
  async start(roles) {
    const recoveries = await thread.start(roles);
    thread.pulse.start();
    return recoveries;
  },
  connect: (endpoint, path) => ports.connect(endpoint, path),
  disconnect: (endpoint) => ports.disconnect(endpoint),
  report: () => thread.report(),
  snapshot: (withRows) => thread.snapshot(withRows),
  stop: (node) => thread.stop(node),
  close() {
    thread.close();
    ports.close();
  },
});
