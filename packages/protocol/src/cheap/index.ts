export { cheapConfigurationOf as configurationOf, type Configuration } from "./configuration.ts";
export { layout, type Entry, type Message } from "./messages.ts";
export { Proposer } from "./proposer.ts";
export { Acceptor } from "../multi/acceptor.ts";
export { Learner } from "../multi/learner.ts";
export { asEntry, slotOf } from "../multi/entries.ts";
export type { Delivery, Output } from "../multi/delivery.ts";
export { definition } from "./definition.ts";
