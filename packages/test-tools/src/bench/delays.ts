/** Counts the message delays of a protocol in its scenario without failures. */
import { costOf, scenarios } from "@synod/stage/internal";

/** The message delays from the request to the answer; 0 when the protocol has no such scenario. */
export function delaysOf(protocol: string): number {
  const named = (name: string) => scenarios.find((each) => each.protocol === protocol && each.name === name);
  const scenario = named("steady-state") ?? named("no-failure");
  if (scenario === undefined) return 0;
  const [answers = []] = Object.values(costOf(scenario.run().messages).answeredAfter);
  return answers[0] ?? 0;
}
