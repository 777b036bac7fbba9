/** The module that worker threads import for the key-value store. */
export { newKeyValueMachine, newSecondStore, newStore } from "@synod/store/internal";
