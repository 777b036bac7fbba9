/**
 * The prompt of a cluster: commands as people type them and replies as they read them, in a terminal or a page.
 */
export { textOrBase64 } from "../base/json.ts";
export { exactText } from "../base/texts.ts";
export * from "./cluster-commands.ts";
export * from "./completion.ts";
export { expectedMembers, reportsViews } from "./expected-members.ts";
export * from "./message-commands.ts";
export * from "./reply.ts";
export * from "./revision-commands.ts";
export * from "./shell.ts";
export * from "./status.ts";
export * from "./status-verbs.ts";
export * from "./store-commands.ts";
export * from "./visible.ts";
export * from "./words.ts";
