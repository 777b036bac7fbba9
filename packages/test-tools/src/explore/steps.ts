/** Converts the result of a search to steps that can be repeated: which message arrives next, and which role acts. */
import { SmallRun, type SmallCluster, type Step } from "@synod/museum/internal";
import { showAddress } from "@synod/protocol";
import { withAnswers } from "./answers.ts";
import { inputOf, messageOf, restart, withoutDisk } from "./role-table.ts";
import type { Finding } from "./search.ts";
import type { Passage, StateSpace } from "./state-space.ts";
import type { Names } from "./symmetry.ts";
import { actsIn, type Act, type Trail } from "./turns.ts";

/** Steps that break a rule. */
export interface Violation {
  readonly rule: string;
  readonly steps: readonly Step[];
}

export function violationOf<Message extends { readonly kind: string }, Entry extends Message, Delivery>(
  cluster: SmallCluster<Message, Entry, Delivery>,
  space: StateSpace<Message, Entry, Delivery>,
  finding: Finding,
): Violation {
  const run = new SmallRun(cluster);
  const acts = [...space.opening, ...withAnswers(actsTo(space, finding), space)];
  const steps = acts.map(({ role, input }): Step => {
    const { address } = role.table.role;
    const lost = input !== restart && withoutDisk(input) === input ? { isDiskLost: true } : {};
    const number = messageOf(input);
    const posted = number < 0 ? undefined : JSON.stringify(space.messages.at(number));
    const step: Step =
      posted === undefined
        ? { act: input === restart ? "restart" : "tick", role: address, ...lost }
        : {
            act: "deliver",
            message: run.sent.findIndex(({ from, to, message }) => JSON.stringify({ from, to, message }) === posted),
            ...lost,
          };
    run.take(step);
    return step;
  });
  const { broken } = run;
  if (broken === undefined) {
    throw new Error(`the steps that were found do not break the rule again: ${finding.breach.rule}`);
  }
  return { rule: broken.rule, steps };
}

/** The inputs of the roles on the way, without answers that do not change a role. */
function actsTo<Message extends { readonly kind: string }, Entry extends Message, Delivery>(
  space: StateSpace<Message, Entry, Delivery>,
  { states, breach }: Finding,
): readonly Act[] {
  const roles = [...space.roles, ...space.learners];
  const acts: Act[] = [];
  const positions = space.first();
  /** Each state is stored as the representative of several states with other names. These are the original names. */
  let names = inverted(space.represent(positions));
  const follow = (trail: Trail | undefined): void => {
    for (const { role: named, input } of actsIn(trail)) {
      const address = names.get(named.table.role.address) ?? named.table.role.address;
      const role = roles.find((each) => each.table.role.address === address);
      if (role === undefined) throw new RangeError(`there is no ${showAddress(address)}`);
      const message = messageOf(input);
      acts.push({ role, input: message < 0 ? input : inputOf(space.messages.renamed(message, names)) | (input & 1) });
    }
  };
  for (const state of states.slice(1)) {
    const next = passageTo(space, positions, state);
    follow(next.trail);
    const before = names;
    const changed = inverted(next.names);
    names = new Map(
      roles.map(({ table: { role } }) => {
        const earlier = changed.get(role.address) ?? role.address;
        return [role.address, before.get(earlier) ?? earlier];
      }),
    );
    positions.set(state);
  }
  follow(breach.trail);
  return acts;
}

/** The shortest turn that leads from one state to another, and the names that the roles get there. */
function passageTo<Message extends { readonly kind: string }, Entry extends Message, Delivery>(
  space: StateSpace<Message, Entry, Delivery>,
  positions: Int32Array,
  state: Int32Array,
): Passage & { readonly names: Names } {
  let shortest: (Passage & { readonly names: Names }) | undefined;
  for (const passage of space.passages(space.situationOf(positions))) {
    if ("rule" in passage || passage.steps >= (shortest?.steps ?? Infinity)) continue;
    const after = passage.positions.slice();
    const names = space.represent(after);
    if (after.every((position, index) => position === state[index])) shortest = { ...passage, names };
  }
  if (shortest === undefined) throw new Error("a state that was found cannot be reached any more");
  return shortest;
}

function inverted(names: Names): Names {
  return new Map([...names].map(([name, other]) => [other, name]));
}
