/**
 * A row of a table whose fields are known in advance. It takes half the room and time of a value, because it has no names.
 *
 *     row     the version of the machine that wrote it | "|" | for each field that is not undefined: its column as one byte | field
 *     field   a number | ","      or      length | ":" | a string of bytes      or      length | "!" | any other value
 */
import { freeze, isObject, noLimit, textOfValue, valueOfText } from "@synod/values/internal";
import type { Fields } from "./ordering.ts";
import type { EncodedRow } from "./row-bytes.ts";

const beyondBytes = /[\u0100-\uffff]/;
const ends = { number: ",".charCodeAt(0), string: ":".charCodeAt(0), value: "!".charCodeAt(0) } as const;

export class Columns {
  readonly #names: readonly string[];
  readonly #bytes: ReadonlyMap<string, string>;

  constructor(names: readonly string[]) {
    this.#names = names;
    this.#bytes = new Map(names.map((name, column) => [name, String.fromCharCode(column)]));
  }

  /** @throws TypeError */
  encode(value: Fields, version: number): EncodedRow {
    const row: Record<string, unknown> = { ...value };
    let text = `${version}|`;
    let isImmutable = true;
    for (const name in row) {
      const field = row[name];
      if (field === undefined) continue;
      const column = this.#bytes.get(name);
      if (column === undefined) throw new TypeError(`a row has the field ${name}, which is no column of its table`);
      if (typeof field === "number") text += `${column}${field},`;
      else if (typeof field === "string" && !beyondBytes.test(field)) text += `${column}${field.length}:${field}`;
      else {
        const encoded = textOfValue(field, noLimit, name);
        const copy = (row[name] = valueOfText(encoded));
        text += `${column}${encoded.length}!${encoded}`;
        if (isObject(copy) && !freeze(copy)) isImmutable = false;
      }
    }
    return { text, row: Object.freeze(row), isImmutable };
  }

  /** A new copy, which is not frozen. */
  decode(text: string): Fields {
    const row: Record<string, unknown> = {};
    for (let at = text.indexOf("|") + 1; at < text.length;) {
      const name = this.#names[text.charCodeAt(at++)] ?? "";
      const start = at;
      let end = text.charCodeAt(at++);
      while (end !== ends.number && end !== ends.string && end !== ends.value && at <= text.length)
        end = text.charCodeAt(at++);
      const number = Number(text.slice(start, at - 1));
      if (end === ends.number) row[name] = number;
      else {
        const bytes = text.slice(at, (at += number));
        row[name] = end === ends.string ? bytes : valueOfText(bytes);
      }
    }
    return row;
  }
}
