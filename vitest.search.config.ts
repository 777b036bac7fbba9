/** The searches of `synod explore` for each known bug, `npm run test:search`: files named `*.search.ts`. */
import { defineConfig } from "vitest/config";
import base from "./vitest.config.ts";

export default defineConfig({ ...base, test: { ...base.test, include: ["packages/*/test/**/*.search.ts"] } });
