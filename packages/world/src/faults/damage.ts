/**
 * Lasting damage to a disk: durable data becomes unreadable, is overwritten by data for another place, or disappears.
 * The node may be lost for good, so only as many nodes are damaged as the others can do without. The node is started
 * again and must notice the damage. After the last fault, every node that can return must take part again.
 */
import { damagePlaces, losableSegments, type FaultyFiles, type Place } from "@synod/storage/internal/faults";
import { microsecondsPerMillisecond as ms } from "../base/clock.ts";
import type { Randomness } from "../base/randomness.ts";
import { hasRowsFile, rowsPath } from "../nodes/disk-rows.ts";
import { over, struck, type Drawn, type Fault, type FaultKind, type FaultTargets, type Victim } from "./fault.ts";

/** The unit in which a disk writes. */
const sectorBytes = 512;

/** Draws the time until the node is started again. */
function drawDamage(randomness: Randomness, nodes: readonly number[]): Drawn {
  return { microseconds: randomness.integer(1, 2000) * ms, nodes: [randomness.pick(nodes)], amount: 0 };
}

/** Damages a node that the others can do without, and starts it again when the fault ends. */
function harm(
  fault: Fault,
  targets: FaultTargets,
  randomness: Randomness,
  strike: (victim: Victim) => void,
): () => void {
  const [victim] = struck(fault, targets);
  if (victim === undefined || victim.isLost || damagePlaces(victim.disk.files).length < 2) return over;
  if (!victim.lose()) return over;
  victim.disk.isHarmed = true;
  strike(victim);
  targets.faults.count(fault.name);
  if (victim.failsForGood) {
    victim.crash("on");
    return () => {
      if (!victim.disk.isLost || !victim.rejoin()) return;
      victim.disk.beginsAnew();
      victim.restart();
    };
  }
  return () => {
    victim.crash(randomness.chance(0.5) ? "on" : "off");
    for (const process of victim.processes.values()) process.start();
  };
}

const latentCorruption: FaultKind = {
  name: "latent-corruption",
  group: "disk",
  title: "durable data is damaged, before the last record of a log, in a snapshot or in the rows",
  draw: drawDamage,
  begin: (fault, targets, randomness) =>
    harm(fault, targets, randomness, ({ disk: { files } }) => {
      const sizeBytes = struckRowBytes(files, randomness);
      if (sizeBytes > 0) files.damage(rowsPath, randomness.integer(0, sizeBytes - 1));
      else corrupt(files, randomness);
    }),
};

const misdirectedWrite: FaultKind = {
  name: "misdirected-write",
  group: "disk",
  title: "an earlier write went to the wrong place, and has overwritten durable data there",
  draw: drawDamage,
  begin: (fault, targets, randomness) =>
    harm(fault, targets, randomness, ({ disk }) => misdirect(disk.files, randomness)),
};

const diskLost: FaultKind = {
  name: "disk-lost",
  group: "disk",
  title: "a node loses its whole disk and is started with an empty one, or loses its rows or a segment of a log",
  draw: drawDamage,
  begin: (fault, targets, randomness) =>
    harm(fault, targets, randomness, (victim) => {
      if (struckRowBytes(victim.disk.files, randomness) > 0) return victim.disk.files.lose(rowsPath);
      const segments = losableSegments(victim.disk.files);
      if (segments.length > 0 && randomness.chance(0.5)) {
        victim.disk.files.lose(randomness.pick(segments));
        return;
      }
      victim.crash("off");
      victim.disk.lose();
    }),
};

export const damage: readonly FaultKind[] = [latentCorruption, misdirectedWrite, diskLost];

/** Draws whether the damage strikes the rows. Returns their size then, and otherwise 0. */
function struckRowBytes(files: FaultyFiles, randomness: Randomness): number {
  const isStruck = hasRowsFile((folder) => files.names(folder)) && randomness.chance(0.6);
  return isStruck ? files.contents(rowsPath).length : 0;
}

/** Inverts some bits within 32 adjacent ones, which a CRC-32C always detects, or damages a whole sector. */
function corrupt(files: FaultyFiles, randomness: Randomness): void {
  const places = damagePlaces(files);
  const place = pickPlace(places, randomness);
  const whole = randomness.chance(0.3);
  const start = whole ? place.at : place.at + randomness.integer(0, place.sizeBytes - 1);
  const end = whole
    ? Math.min(spanEnd(places, place), start + sectorBytes)
    : Math.min(place.at + place.sizeBytes, start + randomness.integer(1, 4));
  const before = files.contents(place.path).subarray(start, end);
  files.overwrite(
    place.path,
    start,
    before.map((byte) => byte ^ (whole ? 0xff : randomness.integer(1, 255))),
  );
}

/** A write goes to the wrong place. The right place keeps its earlier content. */
function misdirect(files: FaultyFiles, randomness: Randomness): void {
  const places = damagePlaces(files);
  const from = pickPlace(places, randomness);
  const to = pickPlace(
    places.filter((place) => place !== from),
    randomness,
  );
  const sizeBytes = Math.min(
    randomness.chance(0.5) ? from.sizeBytes : sectorBytes,
    spanEnd(places, from) - from.at,
    spanEnd(places, to) - to.at,
  );
  const strayed = files.contents(from.path).slice(from.at, from.at + sizeBytes);
  const there = files.contents(to.path).subarray(to.at, to.at + sizeBytes);
  const overlaps = from.path === to.path && Math.abs(from.at - to.at) < sizeBytes;
  if (overlaps || strayed.every((byte, index) => byte === there[index])) return corrupt(files, randomness);
  files.overwrite(to.path, to.at, strayed);
  files.overwrite(from.path, from.at, new Uint8Array(sizeBytes));
}

/** Each kind of place is equally likely, however many places there are of each kind. */
function pickPlace(places: readonly Place[], randomness: Randomness): Place {
  const kind = randomness.pick([...new Set(places.map((place) => place.kind))]);
  return randomness.pick(places.filter((place) => place.kind === kind));
}

/** The end of the places in this file. Nothing behind it may be changed. */
function spanEnd(places: readonly Place[], { path }: Place): number {
  return Math.max(...places.flatMap((place) => (place.path === path ? place.at + place.sizeBytes : [])));
}
