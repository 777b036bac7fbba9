import { FileLog, type FileLayer } from "@synod/storage";
import type { Place, PlaceKind } from "@synod/storage/faults";
import { damagePlaces, losableSegments, standingDamage } from "@synod/storage/internal/faults";
import { describe, expect, test } from "vitest";
import type { MultiParts } from "../src/protocols/multi/multi.ts";
import { faultOf } from "./faulty-network.ts";
import { newSmallWorld } from "./small-world.ts";

const second = 1_000_000;

/** A file layer with another way to list folders. */
function listing(files: FileLayer, list: FileLayer["list"]): FileLayer {
  return {
    open: (path, mode) => files.open(path, mode),
    list,
    createFolder: (folder) => files.createFolder(folder),
    rename: (from, to) => files.rename(from, to),
    remove: (path) => files.remove(path),
    syncFolder: (folder) => files.syncFolder(folder),
  };
}

type SmallWorld = ReturnType<typeof newSmallWorld>;

/** Lets time pass until node 2 has such a place on its disk. */
function awaitPlace(small: SmallWorld, wanted: (place: Place) => boolean): Place {
  for (let steps = 0; steps < 500; steps++) {
    small.pass(second / 50);
    const place = damagePlaces(small.victim(2).disk.files).find(wanted);
    if (place !== undefined) return place;
  }
  throw new Error("there is no such place");
}

/** Damages such a place on the disk of node 2, as soon as there is one, and restarts its processes. */
function damage(small: SmallWorld, wanted: (place: Place) => boolean): void {
  const place = awaitPlace(small, wanted);
  const victim = small.victim(2);
  expect(victim.lose()).toBe(true);
  victim.disk.isHarmed = true;
  victim.disk.files.damage(place.path, place.at + Math.floor(place.sizeBytes / 2));
  victim.crash("on");
  for (const process of victim.processes.values()) process.start();
}

/** Selects places of a kind in the log of node 2's acceptor: in its last segment, or in an older one. */
function inSegment(small: SmallWorld, kind: PlaceKind, which: "last" | "older"): (place: Place) => boolean {
  return (place) => {
    const segments = losableSegments(small.victim(2).disk.files).filter((path) => path.startsWith("/acceptor/"));
    const last = segments.toSorted().at(-1);
    return place.kind === kind && segments.includes(place.path) && (place.path === last) === (which === "last");
  };
}

describe("damage before the last records of a log", () => {
  const inLast: readonly PlaceKind[] = ["segment-header", "checkpoint", "covered-record"];

  test.for(inLast)("%s of the last segment: the role does not start, and the other roles of the node do", (kind) => {
    const small = newSmallWorld("role");
    damage(small, inSegment(small, kind, "last"));
    const up = [...small.victim(2).processes].filter(([, { isUp }]) => isUp).map(([name]) => name);
    expect(up.toSorted()).toEqual(["learner", "proposer"]);
    expect(small.reached.get("corruption-detected")).toBe(1);
    expect(small.violations).toEqual([]);
  });

  test.for(inLast)("%s: no role starts that shares its process, and the other nodes continue", (kind) => {
    const small = newSmallWorld("node");
    damage(small, inSegment(small, kind, "last"));
    expect(small.up(2)).toBe(0);
    const reads = small.reached.get("reads");
    small.pass(2 * second);
    expect(small.reached.get("reads")).toBeGreaterThan(reads);
    expect(small.violations).toEqual([]);
  });

  test.for<PlaceKind>(["segment-header", "checkpoint", "older-record"])(
    "%s of an older segment: the acceptor gets the missing values from others, and then takes part in elections",
    (kind) => {
      const small = newSmallWorld();
      damage(small, inSegment(small, kind, "older"));
      expect(small.up(2)).toBe(3);
      expect(small.reached.get("corruption-detected")).toBe(1);
      small.world.heal();
      small.pass(2 * second);
      const leader = small.leader();
      const [other = 0] = [1, 3].filter((node) => node !== leader);
      small.victim(leader === 2 ? 1 : leader).crash("on");
      const now = small.world.clock.now;
      small.pass(3 * second);
      if (leader !== 2) {
        expect(small.sent.some(({ at, kind: sent, node }) => at > now && sent === "Promised" && node === 2)).toBe(true);
      }
      expect([2, other]).toContain(small.leader());
      expect(small.violations).toEqual([]);
    },
  );

  test("a learner starts with a new log, because its log has no entries", () => {
    const small = newSmallWorld();
    damage(small, ({ kind, path }) => kind === "segment-header" && path.startsWith("/learner/"));
    expect(small.up(2)).toBe(3);
    expect(standingDamage(small.victim(2).disk.files, "/learner")).toEqual([]);
    expect(small.violations).toEqual([]);
  });

  test.for<PlaceKind>(["snapshot-header", "snapshot-block"])("%s: the learner gets the state from others", (kind) => {
    const small = newSmallWorld();
    damage(small, (place) => place.kind === kind);
    expect(small.up(2)).toBe(3);
    expect(small.reached.get("damaged-snapshots")).toBe(1);
    awaitPlace(small, (place) => place.kind === kind);
    small.pass(2 * second);
    expect(standingDamage(small.victim(2).disk.files, "/learner")).toEqual([]);
    small.world.heal();
    expect(small.victim(2).isLost).toBe(false);
    expect(small.violations).toEqual([]);
  });

  test("that no fault has caused is a violation", () => {
    const small = newSmallWorld();
    const { path } = awaitPlace(small, (place) => place.path.startsWith("/acceptor/"));
    const victim = small.victim(2);
    victim.disk.files.damage(path, 0);
    victim.crash("on");
    victim.restart();
    expect(small.violations).toHaveLength(1);
    expect(small.violations[0]).toMatch(/^damage: acceptor 2 finds damage that nobody did: /);
  });
});

describe("the log of another node's acceptor in place of the own one", () => {
  function overwriteLog(small: SmallWorld): void {
    const { path } = awaitPlace(small, (each) => each.kind === "covered-record" && each.path.startsWith("/acceptor/"));
    const victim = small.victim(2);
    const another = small.victim(3);
    expect(victim.lose()).toBe(true);
    victim.disk.isHarmed = true;
    const { files } = victim.disk;
    files.overwrite(path, 0, new Uint8Array(files.contents(path).length));
    files.overwrite(path, 0, another.disk.files.contents(path));
    victim.crash("on");
    for (const process of victim.processes.values()) process.start();
  }

  test("is detected, and the acceptor does not start", () => {
    const small = newSmallWorld();
    overwriteLog(small);
    expect(small.victim(2).processes.get("acceptor")?.isUp).toBe(false);
    expect(small.reached.get("corruption-detected")).toBe(1);
    expect(small.violations).toEqual([]);
  });

  test("is a violation if logs do not contain their owner", () => {
    const log: MultiParts["log"] = (folder, _owner, files) => new FileLog(folder, "anybody", files);
    const small = newSmallWorld("role", 1, { log });
    overwriteLog(small);
    expect(small.violations[0]).toMatch(/^damage: acceptor 2 takes part, and \/acceptor\/log\/.* is damaged or lost$/);
  });
});

describe("the last segment of the log of node 2's acceptor is lost", () => {
  function lose(small: SmallWorld): void {
    const victim = small.victim(2);
    const { disk } = victim;
    const segments = (): readonly string[] =>
      losableSegments(disk.files).filter((path) => path.startsWith("/acceptor/"));
    for (let steps = 0; steps < 500 && segments().length === 0; steps++) small.pass(second / 50);
    expect(victim.lose()).toBe(true);
    disk.isHarmed = true;
    disk.files.lose(segments().toSorted().at(-1) ?? "");
    victim.crash("on");
    for (const process of victim.processes.values()) process.start();
  }

  test("the acceptor does not start", () => {
    const small = newSmallWorld();
    lose(small);
    expect(small.victim(2).processes.get("acceptor")?.isUp).toBe(false);
    expect(small.reached.get("corruption-detected")).toBe(1);
    expect(small.violations).toEqual([]);
  });

  test("the acceptor votes without its log if the log ignores unfinished segments, which is a violation", () => {
    const log: MultiParts["log"] = (folder, owner, files) => {
      const list = (path: string): readonly string[] => files.list(path).filter((name) => !name.endsWith(".new"));
      return new FileLog(folder, owner, listing(files, list));
    };
    const small = newSmallWorld("role", 3, { log });
    lose(small);
    expect(small.violations[0]).toMatch(/^damage: acceptor 2 takes part, and \/acceptor\/log\/.* is damaged or lost$/);
  });
});

test("after the loss of its disk, a node does not vote again, and its learner fetches the state", () => {
  const small = newSmallWorld();
  small.pass(2 * second);
  const end = small.begin(faultOf("disk-lost", { nodes: [2] }));
  expect(small.up(2)).toBe(0);
  end();
  const begun = small.world.clock.now;
  small.pass(3 * second);
  const { processes } = small.victim(2);
  expect([...processes].map(([role, { isUp }]) => [role, isUp])).toEqual([
    ["proposer", false],
    ["acceptor", false],
    ["learner", true],
  ]);
  expect(small.sent.some(({ at, role, node }) => at > begun && role === "acceptor" && node === 2)).toBe(false);
  expect(small.reached.get("corruption-detected")).toBe(2);
  expect(small.violations).toEqual([]);
});

test("faults never destroy more nodes than the others can lose", () => {
  const small = newSmallWorld();
  small.pass(second);
  for (const node of [1, 2, 3]) small.begin(faultOf("disk-lost", { nodes: [node] }));
  for (const node of [1, 2, 3]) small.begin(faultOf("latent-corruption", { nodes: [node] }));
  expect(small.world.faults.counts()).toEqual({ "disk-lost": 1 });
  expect([1, 2, 3].filter((node) => small.victim(node).isLost)).toEqual([1]);
});
