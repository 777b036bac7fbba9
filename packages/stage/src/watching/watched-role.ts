/** Wraps a role to record the values that it learns, and to make it lie on request. */
import type { Output, RoleMachine } from "@synod/protocol";
import type { Cast } from "../actor.ts";
import { PatchedRole, rewrite } from "../patched-role.ts";
import { asLie, lieOf, Wishes } from "./lie.ts";
import type { Chosen } from "./spectator.ts";

/**
 * The faulty behaviour that the user has chosen for a role, and the values that it has learned since its last start.
 */
export interface RoleBehaviour {
  isLying: boolean;
  /** Whether a proposer always proposes its own client's value, whatever the acceptors report. */
  isStubborn: boolean;
  readonly learned: Chosen[];
}

export function watched<Message extends { readonly kind: string }, Entry extends Message, Delivery>(
  cast: Cast<Message, Entry, Delivery>,
  behaviour: RoleBehaviour,
  showValue: (value: Uint8Array) => string,
): Cast<Message, Entry, Delivery> {
  const wishes = new Wishes();
  const output = ({ send, sendAfterPersist }: Output<Message, Entry, Delivery>): void => {
    if (behaviour.isLying) {
      for (const sent of [send, sendAfterPersist]) rewrite(sent, (envelope) => asLie(envelope, lieOf(envelope)));
    }
    if (behaviour.isStubborn) rewrite(sendAfterPersist, wishes.insist);
  };
  const create = (): RoleMachine<Message, Entry, Delivery> => {
    behaviour.learned.length = 0;
    return new PatchedRole(cast.create(), () => ({
      output,
      step: (from, message, step) => {
        wishes.hear(message);
        step(from, message);
      },
    }));
  };
  return {
    ...cast,
    create,
    deliver: (delivery, out) => {
      if (isChosen(delivery)) behaviour.learned.push({ slot: delivery.slot ?? 0, value: showValue(delivery.value) });
      cast.deliver?.(delivery, out);
    },
  };
}

/** Whether a result means that a learner knows a value. Learners of all protocols deliver it in this form. */
function isChosen(delivery: unknown): delivery is { readonly slot?: number; readonly value: Uint8Array } {
  return (
    typeof delivery === "object" &&
    delivery !== null &&
    "kind" in delivery &&
    delivery.kind === "chosen" &&
    "value" in delivery &&
    delivery.value instanceof Uint8Array
  );
}
