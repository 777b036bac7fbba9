export { configurationOf } from "./configuration.ts";
export { definition } from "./definition.ts";
export { asEntry } from "./entries.ts";
export { layout, type Entry, type Message } from "./messages.ts";
export { Server } from "./server.ts";
export { ViewServer } from "./view-server.ts";
