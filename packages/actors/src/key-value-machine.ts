/** The module that worker threads import for the key-value store. */
export { newKeyValueMachine, newStore } from "@synod/machines";
