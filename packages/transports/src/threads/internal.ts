/** The names that only Synod's own packages use. They may change in any release. */
export { setEdition } from "./kept-code.ts";
export { prepareScript, startWorker, type Script } from "./worker-script.ts";
