/** Compares an answer in a practice round with a scan's right shapes. */
import { boundsOf, cornersOf } from "../scan/geometry";
import type { Mark } from "../scan/record";

/**
 * A shape finds an object if their surrounding boxes have this intersection over union. Practice asks whether the
 * officer saw the object, so the limit is lower than that for the agreement of annotators.
 */
const MIN_OVERLAP = 0.25;

export interface Tally {
  hits: number;
  misses: number;
  falseAlarms: number;
}

export const NO_TALLY: Tally = { hits: 0, misses: 0, falseAlarms: 0 };

function overlapOf(one: Mark, other: Mark): number {
  const a = boundsOf(cornersOf(one.shape));
  const b = boundsOf(cornersOf(other.shape));
  const width = Math.max(0, Math.min(a.x + a.width, b.x + b.width) - Math.max(a.x, b.x));
  const height = Math.max(0, Math.min(a.y + a.height, b.y + b.height) - Math.max(a.y, b.y));
  const shared = one.image === other.image ? width * height : 0;
  return shared / (a.width * a.height + b.width * b.height - shared);
}

/** Pairs each drawn shape with at most one right shape, the closest pairs first. */
export function tallyOf(drawn: Mark[], right: Mark[]): Tally {
  const pairs = drawn
    .flatMap((shape) => right.map((object) => ({ shape, object, overlap: overlapOf(shape, object) })))
    .filter((it) => it.overlap >= MIN_OVERLAP)
    .sort((a, b) => b.overlap - a.overlap);
  const paired = new Set<Mark>();
  for (const { shape, object } of pairs) if (!paired.has(shape) && !paired.has(object)) paired.add(shape).add(object);
  const hits = paired.size / 2;
  return { hits, misses: right.length - hits, falseAlarms: drawn.length - hits };
}

export const sumOf = (tallies: Tally[]): Tally =>
  tallies.reduce(
    (sum, it) => ({
      hits: sum.hits + it.hits,
      misses: sum.misses + it.misses,
      falseAlarms: sum.falseAlarms + it.falseAlarms,
    }),
    NO_TALLY,
  );
