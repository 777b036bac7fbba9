/**
 * Scenarios with the moves of a user, as the playground shows them, links contain them, and `synod replay` repeats
 * them.
 */
export * from "./camera.ts";
export * from "./chapters.ts";
export * from "./conclusion.ts";
export * from "./film.ts";
export * from "./moves.ts";
export * from "./marks.ts";
export { capital, inSlot, nameOf, namesOf } from "./names.ts";
export * from "./quorums.ts";
export * from "./rules.ts";
export * from "./sentences.ts";
export * from "../watching/spectator.ts";
export * from "./steps.ts";
export * from "./take-along.ts";
export * from "./tell.ts";
export * from "./two-faced.ts";
export * from "./verdict.ts";
export * from "./votes.ts";
export * from "./history.ts";
export * from "./link.ts";
