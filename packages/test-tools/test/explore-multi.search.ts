/** Explores small clusters of `multi` with known bugs. */
import { testKnownBugs } from "./explored-bugs.ts";

testKnownBugs(true);
