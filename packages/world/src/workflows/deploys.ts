/** The versions of the simulated workflow, and their schemas. Instances restart one by one, so each deploy and rollback is rolling. */
import type { StandardSchema } from "@synod/machines/internal";
import type { Randomness } from "../base/randomness.ts";
import type { Value } from "./plan.ts";

/** `guarded` has changes behind `run.changed`, and wider schemas. The last two change its steps without `run.changed`. */
export type Version = "first" | "guarded" | "longer" | "shorter";

/** The output of a schema. */
export type Stamped<Given> = Given & { readonly stamp: number };

const versions: readonly Version[] = ["first", "first", "guarded", "guarded", "guarded", "longer", "shorter"];

export class Deploys {
  readonly #reached: (name: string) => void;
  #hasWorked = false;
  #stamps = 0;

  constructor(reached: (name: string) => void) {
    this.#reached = reached;
  }

  /** The cluster takes the order in which it gets to know versions for their age. So the first has no successor before it has worked. */
  draw(randomness: Randomness): Version {
    return this.#hasWorked ? randomness.pick(versions) : "first";
  }

  /** An instance has begun a step. */
  works(): void {
    this.#hasWorked = true;
  }

  /** Its output differs each time, like that of a schema with a random default. */
  schemaOf(version: Version): StandardSchema {
    const validate = (given: unknown) => {
      // Only starters and runs give the values.
      const value = given as Value;
      if (version !== "first" || !value.isNew) return { value: { ...value, stamp: ++this.#stamps } };
      this.#reached("workflows-values-refused");
      return { issues: [{ message: "this version does not know the value" }] };
    };
    // A schema that does not describe itself gets a random name, which a start would put into the log.
    const standard = { validate, jsonSchema: { input: () => ({ title: version }) } };
    return { "~standard": standard };
  }
}
