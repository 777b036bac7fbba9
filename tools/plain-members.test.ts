import { expect, test } from "vitest";
import { withPlainMembers } from "./plain-members.ts";

test("code does the same without private members", () => {
  const code = `(() => {
    // Grüße: offsets count characters, and a #name in a comment or text stays.
    class Base { #count = 1; static #made = "#made"; get count() { return this.#count; } static is(one) { return #count in one; } static made() { return Base.#made; } }
    class Derived extends Base {
      #count = 10;
      #add(more) { return this?.#count + more; }
      sum() { const outer = this; return new (class { #own = 100; sum() { return outer.#add(this.#own); } })().sum() + this.count; }
    }
    return [new Derived().sum(), Base.is(new Derived()), Base.is({}), Base.made()];
  })()`;
  const plain = withPlainMembers(code, "module");
  expect(plain.match(/#\w+/g)).toEqual(["#name", "#made"]);
  expect(new Function(`return ${plain}`)()).toEqual([111, true, false, "#made"]);
});
