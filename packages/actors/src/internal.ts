/** Names that only Synod's own packages use. They may change in any release. */
export type { LocalNode } from "./network/local-node.ts";
export { startService, type Remote, type RunningService, type Service } from "./network/service.ts";
export { isDiskError, lacksFiles, mayPass } from "./passing-failures.ts";
export { guardedLogger, toStderr } from "./stderr.ts";
export { reportRejectionsOf } from "./stray-rejections.ts";
