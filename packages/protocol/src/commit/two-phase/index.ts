export { Coordinator } from "./coordinator.ts";
export { definition } from "./definition.ts";
export { asEntry } from "./entries.ts";
export { layout, type Entry, type Message } from "./messages.ts";
export { Participant } from "./participant.ts";
