/**
 * The configuration of clients. It is a module of its own, so that clients do not load what only nodes need.
 */
export { loadClientConfig, loadClientConfigPromise, type ClientConfig } from "./load-config/client-config.ts";
export { clientVariables, type ClientFlag } from "./config/variables.ts";
