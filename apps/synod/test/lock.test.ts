/** Tests how `synod lock` and `--lock` read their words and variables. */
import { expect, test } from "vitest";
import { separateCommand } from "../src/lock/command-words.ts";
import { environmentOf, heldLock } from "../src/lock/held-lock.ts";

test("the lock of the surrounding command is read from the variables as shells set them", () => {
  const held = { key: "jobs", token: 12 };
  expect(heldLock(environmentOf(held))).toEqual(held);
  for (const token of ["12\n", " 12", "12\r\n"]) {
    expect(heldLock({ SYNOD_LOCK: "jobs", SYNOD_LOCK_TOKEN: token })).toEqual(held);
  }
  for (const empty of [{ SYNOD_LOCK: "" }, { SYNOD_LOCK_TOKEN: "" }]) {
    expect(() => heldLock({ ...environmentOf(held), ...empty })).toThrow("--lock needs the variables");
  }
  expect(() => heldLock({ SYNOD_LOCK: "jobs", SYNOD_LOCK_TOKEN: "1 2" })).toThrow("got '1 2'");
});

test("flags after the command belong to the command", () => {
  const told = ["lock", "--config", "synod.yaml", "jobs", "--ttl=2000"];
  expect(separateCommand([...told, "tar", "-x", "--file", "a"])).toEqual([...told, "--", "tar", "-x", "--file", "a"]);
  expect(separateCommand([...told, "rm", "--", "-rf"])).toEqual([...told, "--", "rm", "--", "-rf"]);
  for (const as of [[...told, "--", "tar", "-x"], ["lock", "--help", "jobs"], ["put", "a", "b"], []]) {
    expect(separateCommand(as)).toEqual(as);
  }
});
