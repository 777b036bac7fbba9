/** A service without top-level await, with a server, and with a machine that it does not export. */
import { defineMachine } from "@synod/machines";
import { joinCluster } from "@synod/node";
import { createServer } from "node:net";

const shop = defineMachine(import.meta, { name: "shop", version: 1, initial: () => ({}), commands: {} });
createServer().listen(0, "127.0.0.1", () => void joinCluster({ machines: [shop] }));
