/**
 * What the page teaches and lets a person do, by clicks and keys, on the screens that people have.
 */
import { chapters } from "@synod/stage";
import { beforeEach, describe, expect, test } from "vitest";
import { visit } from "./visit.ts";
import { resize, walk, type Step } from "./walk.ts";

const now = visit("one");
const { open, press } = now;
const take = (...steps: readonly Step[]) => walk(now.page, steps);

/** What can be clicked does not depend on the colours. `looks.test.ts` checks those. */
const screens = [
  { width: 1920, height: 1080, colorScheme: "light" },
  { width: 1366, height: 768, colorScheme: "light" },
  { width: 360, height: 760, colorScheme: "dark" },
] as const;

/** How each chapter ends: a line for each play that it shows. */
const verdicts: Readonly<Record<string, readonly RegExp[]>> = {
  "old-value": [/^V is chosen/],
  "new-leader": [/^Both requests are answered/],
  blocked: [/in doubt and keep their keys locked: the transaction is blocked/, /committed at all participants/],
  "lying-node": [/Learner 1 knows V, and learner 2 knows W/, /The request is answered, though node 1 lied/],
  "stale-read": [/Client 1 read V after W had been written/, /Client 1 got no answer to a read/],
  lock: [/Client 1 overwrote W/, /The storage refused client 1/],
};
const like = (...patterns: readonly RegExp[]): unknown[] => patterns.map((each) => expect.stringMatching(each));

describe.each(screens)("on a screen of $width to $height, in $colorScheme colours", ({ colorScheme, ...size }) => {
  beforeEach(async () => {
    await now.page.emulateMedia({ colorScheme });
    await open("basic/no-failure");
    await resize(now.page, size);
  });

  test("the first chapter asks what a proposer may propose, and shows why, what if not, and when it is free", async () => {
    // A question is asked once for each load of the page.
    await now.page.reload();
    const [invitation, question, narration, shared] = await take(
      ["open", "chapter/old-value/at-9"],
      ["read", ".invitation .fresh"],
      ["key", "ArrowRight"],
      ["read", ".ask .deed"],
      ["click", "Only W"],
      ["read", ".narration"],
      ["see", /^acceptor 2, promised 2, V in ballot 1, in both quorums/],
    );
    expect(invitation).toEqual(["Click a role or a message."]);
    expect(question).toEqual(["Client 2 has asked for W. What may proposer 2 propose now?"]);
    expect(narration).toEqual(like(/client 1 was told that V is chosen.*So proposer 2 must propose V/));
    expect(shared).toHaveLength(1);
    const [ignored, free, newest] = await take(
      ["click", "What if proposer 2 proposed W?"],
      ["key", "End"],
      ["read", ".verdict"],
      ["click", "When is it free to choose?"],
      ["key", "End"],
      ["read", ".verdict"],
      ["click", "Which of two?"],
      ["key", "End"],
      ["read", ".lesson p"],
    );
    expect(ignored).toEqual(like(/^Two values are chosen, V and then W/));
    expect(free).toEqual(like(/^W is chosen/));
    expect(newest).toEqual(like(/^It must propose the value of the highest ballot/));
  });

  test("each chapter has a link and ends in a verdict, and the step that is shown is in the address", async () => {
    for (const { name, title, question } of chapters) {
      const [heading, link, lines, copy] = await take(
        ["click", title],
        ["read", "h2"],
        ["link"],
        ["key", "Home"],
        ["key", "ArrowRight"],
        ["key", "End"],
        ["read", ".verdict"],
        ["see", "Copy link"],
      );
      expect(heading).toContain(question);
      expect(link).toBe(`#chapter/${name}`);
      expect(lines).toEqual(like(...(verdicts[name] ?? [])));
      expect(copy).toHaveLength(1);
    }
    await now.isLinked(/^#chapter.lock.at-\d+$/);
  });

  test("cards show what matters of their role, and two wiped disks are named as the cause", async () => {
    const looks = await take(
      ["open", "basic/crash-and-restart/at-3"],
      ["see", /^acceptor 1, .*promise not on disk yet/],
      ["open", "chapter/blocked/at-3"],
      ["see", /^participant 1, in doubt, locked/],
      ["key", "End"],
      ["see", /^participant 1, committed/],
      ["open", "chapter/lying-node/at-4"],
      ["see", /^acceptor 1, .*told V to 1; W to 2/],
    );
    expect(looks.map((names) => names.length)).toEqual([1, 2, 1, 1]);
    const [cause] = await take(
      ["open", "basic/chosen-unknown/at-6"],
      ...([1, 2] as const).flatMap((node): readonly Step[] => [
        ["click", new RegExp(`^acceptor ${node}`)],
        ["click", "Wipe its disk"],
        ["click", new RegExp(`^acceptor ${node}`)],
        ["click", "Restart"],
      ]),
      ["key", "End"],
      ["read", ".verdict"],
    );
    expect(cause).toEqual(["Two values are chosen, V and then W: two disks were lost."]);
  });

  test("nodes are split in one press, moves are undone, and the arrow keys step through what was chosen", async () => {
    const [isCut, link, isDown, isUp, isWhole, narration] = await take(
      ["open", "multi/steady-state/at-3"],
      ["click", "Split the nodes"],
      ["click", "1 and 2 3"],
      ["see", "Reconnect all nodes"],
      ["click", /^acceptor 3/],
      ["click", "Crash"],
      ["link"],
      ["see", /^acceptor 3, down/],
      ["click", "Undo the last move"],
      ["see", /^acceptor 3, promised/],
      ["click", "Reconnect all nodes"],
      ["see", "Reconnect all nodes"],
      ["choose", "Scenario", "basic/no-failure"],
      ["key", "ArrowRight"],
      ["key", "ArrowRight"],
      ["read", ".narration .deed"],
    );
    expect(link).toMatch(/-split-1\/.*-crash-acceptor-3/);
    expect([isCut, isDown, isUp, isWhole].map((names) => names?.length)).toEqual([1, 1, 1, 0]);
    expect(narration).toEqual(like(/^Acceptors 1, 2 and 3 promise ballot 1/));
    await now.isLinked(/^#basic.no-failure.at-2$/);
  });
});

test("a first visit plays the first chapter, and stops at its question until it is answered or passed over", async () => {
  await now.page.goto("about:blank");
  await now.page.goto(now.address);
  await now.page.getByRole("heading", { name: "Why must a new proposer keep an old value?" }).waitFor();
  expect(await now.verdict()).toContain("V is chosen");
  expect(await now.page.locator(".inviting").count()).toBe(1);
  await now.page.getByRole("group", { name: "A question for you" }).waitFor();
  await press("Play");
  await now.isLinked(/at-11$/);
});

/** A page on which the reader has crashed acceptor 3. */
async function crashAcceptor3() {
  await open("multi/steady-state/at-3");
  await press(/^acceptor 3/);
  await press("Crash");
  await now.page.getByRole("button", { name: /^acceptor 3, down/ }).waitFor();
}

test("Undo takes a move back after the page was loaded again", async () => {
  await crashAcceptor3();
  await now.page.reload();
  await press("Undo the last move");
  await now.page.getByRole("button", { name: /^acceptor 3, promised/ }).waitFor();
});

test("the Back button takes a move back after the page was loaded again, and Undo one that came with the link", async () => {
  await crashAcceptor3();
  await now.page.reload();
  await now.page.goBack();
  await now.isLinked(/^#multi.steady-state.at-3$/);
  await open("basic/no-failure/3-crash-acceptor-1/more-120/at-4");
  await press("Undo the last move");
  await now.page.getByRole("button", { name: /^acceptor 1, promised/ }).waitFor();
});

test("the link to the step is copied", async () => {
  await now.page
    .context()
    .grantPermissions(["clipboard-read", "clipboard-write"], { origin: new URL(now.address).origin });
  await open("chapter/blocked/at-3");
  await press("Copy link");
  await now.page.getByRole("button", { name: "Copied" }).waitFor();
  expect(await now.page.evaluate("navigator.clipboard.readText()")).toBe(
    `${now.address}blocked.html#chapter/blocked/at-3`,
  );
});
