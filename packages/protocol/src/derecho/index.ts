export { configurationOf, type Timing, type Configuration } from "./configuration.ts";
export type { Delivery, Output } from "./delivery.ts";
export { asEntry, slotOf } from "./entries.ts";
export { Member, type MemberOptions } from "./member.ts";
export { layout } from "./messages.ts";
export type { Place, Multicast, Held, PlainMessage, Message, Entry } from "./messages.ts";
export { definition } from "./definition.ts";
