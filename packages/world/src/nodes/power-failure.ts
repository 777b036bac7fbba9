/**
 * Decides which unsynced data remains after a power failure: nothing, everything, or any part, in any order, cut at any
 * byte.
 */
import type { Survival, UnsyncedPiece } from "@synod/storage/internal/faults";
import type { Randomness } from "../base/randomness.ts";

/** Counts the effects of a power failure on unsynced data. */
export interface PowerFailure {
  /** Parts that are lost. */
  lost: number;
  /** Parts of which only the beginning remains. */
  torn: number;
  /** Files whose renaming or removal was undone. */
  names?: number;
}

type Keep = (piece: UnsyncedPiece) => number;

/** @param counted filled while the result is used */
export function drawSurvival(randomness: Randomness, counted: PowerFailure): Survival {
  const keep = drawPieces(randomness);
  const nameChance = randomness.pick([0, 0.5, 1]);
  return {
    piece: (piece) => {
      const kept = keep(piece);
      if (kept === 0) counted.lost += 1;
      else if (kept < piece.sizeBytes) counted.torn += 1;
      return kept;
    },
    name: () => {
      const isKept = randomness.chance(nameChance);
      if (!isKept) counted.names = (counted.names ?? 0) + 1;
      return isKept;
    },
  };
}

/** The parts are decided in the order of writing, file by file. */
function drawPieces(randomness: Randomness): Keep {
  const torn: Keep = ({ sizeBytes }) => randomness.integer(0, sizeBytes);
  switch (randomness.pick(["nothing", "everything", "any", "torn", "front", "back"] as const)) {
    case "nothing":
      return () => 0;
    case "everything":
      return ({ sizeBytes }) => sizeBytes;
    case "any":
      return ({ sizeBytes }) => (randomness.chance(0.5) ? sizeBytes : 0);
    case "torn":
      return torn;
    case "front": {
      let left = randomness.integer(0, 4);
      return (piece) => {
        left -= 1;
        return left > 0 ? piece.sizeBytes : left === 0 ? torn(piece) : 0;
      };
    }
    case "back": {
      let left = randomness.integer(0, 4);
      return (piece) => {
        left -= 1;
        return left > 0 ? 0 : left === 0 ? torn(piece) : piece.sizeBytes;
      };
    }
  }
}
