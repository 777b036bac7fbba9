/** What a view or an action gets from a request. */
import type { CallOptions } from "@synod/calls/internal";

/** The rows of a page. */
export const pageRows = 50;

export class BadRequest extends Error {
  readonly status: number;

  constructor(message: string, status = 400) {
    super(message);
    this.status = status;
  }
}

export class Asked {
  /** For calls to the cluster. Its signal fires when the page no longer waits. */
  readonly options: CallOptions;
  readonly #fields: ReadonlyMap<string, unknown>;

  constructor(fields: Iterable<readonly [string, unknown]>, options: CallOptions) {
    this.#fields = new Map(fields);
    this.options = options;
  }

  optional(name: string): string | undefined {
    return this.#fields.has(name) ? this.text(name) : undefined;
  }

  text(name: string): string {
    const value = this.#fields.get(name);
    if (typeof value !== "string") throw new BadRequest(`${name}: expected a text`);
    return value;
  }

  whole(name: string): number | undefined {
    return this.#fields.has(name) ? this.requiredWhole(name) : undefined;
  }

  requiredWhole(name: string): number {
    const text = this.text(name);
    if (!/^\d{1,15}$/.test(text)) throw new BadRequest(`${name}: expected a whole number`);
    return Number(text);
  }

  json(name: string): unknown {
    return parseJson(name, this.text(name));
  }
}

export function parseJson(name: string, text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    throw new BadRequest(`${name}: expected JSON, such as true, 12 or "text" in quotes`);
  }
}
