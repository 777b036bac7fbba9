/** Explores small clusters of all protocols but `multi`, with known bugs. */
import { testKnownBugs } from "./explored-bugs.ts";

testKnownBugs(false);
