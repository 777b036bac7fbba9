export { Acceptor } from "./acceptor.ts";
export { configurationOf } from "./configuration.ts";
export { definition } from "./definition.ts";
export { asEntry } from "./entries.ts";
export { Leader } from "./leader.ts";
export { layout, type Entry, type Message } from "./messages.ts";
export { Participant } from "./participant.ts";
