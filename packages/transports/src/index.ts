/**
 * Ways to move frames.
 */
export { MemoryNetwork, type MemoryNetworkOptions, type MemoryTransport } from "./memory.ts";
export { newPath, MessagePortTransport } from "./message-port.ts";
export type { PathEnd, PathKind, PathOptions, MessagePortOptions } from "./message-port.ts";
export type { Endpoint, TransportCounters, TakeFrame, Transport } from "./transport.ts";
export { WebPortTransport, type WebPort, type WebPortOptions } from "./web-port.ts";
