/** The parts of the test tools that the tests of the command `synod` use, too. */
export { openRelay, Way } from "./torture/network/relay.ts";
