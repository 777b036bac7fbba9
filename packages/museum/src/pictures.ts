/** What the playground needs: the exhibits, and the runs that need no simulator. */
export { exhibits } from "./exhibits.ts";
export { filmSteps } from "./explored/film.ts";
export { isStepLink, readStepLink } from "./explored/step-link.ts";
export * from "./scripted/film.ts";
export * from "./scripted/link.ts";
export * from "./scripted/scripts.ts";
