/** The state machine that the nodes of a cluster replicate. */
export { StoreWithMachines } from "./store-with-machines.ts";
