/** Missing exits: carnet goods that entered a country, although the country that they left recorded no re-export. */
import type { Proven } from "./bundle.js";
import { toHex } from "./bytes.js";
import { decode } from "./cbor.js";
import type { StateRecord } from "./listing.js";
import { type Movement, readGoods } from "./movements.js";
import { parseKey } from "./state.js";

/** Goods that left a member's country without a recorded re-export. */
export interface MissingExit {
  /** The number of the import or re-import that took the goods. */
  entry: number;
  /** The member that recorded no exit. */
  member: string;
  goods: Movement["goods"];
}

/** All notes about the missing exits of the carnet with `digest`. `missingExits` sums them. */
export interface ExitNotes {
  digest: string;
  /** A note with `hasExit` has goods whose re-export was recorded after the entry. */
  found: (MissingExit & { hasExit: boolean; recordedMs: bigint })[];
}

/**
 * Reads the exit notes of a listing; null if the listing is of something else.
 *
 * @throws {Refused} if an entry is malformed
 */
export function exitNotes(
  contract: number | undefined,
  prefix: Uint8Array,
  records: StateRecord[],
): ExitNotes | null {
  const key = parseKey(prefix);
  if (key === null || key.contract !== contract) return null;
  const [kind, digest, ...extraComponents] = key.components;
  if (new TextDecoder().decode(kind) !== "x" || !digest || extraComponents.length > 0) return null;
  const found = (records[0]?.entries ?? []).map(({ payload, timeMs }) =>
    decode(payload, "an exit note", (reader) => {
      const hasExit = reader.array(3, 4) === 4;
      const note = { entry: reader.number(), member: reader.text(), goods: readGoods(reader) };
      if (hasExit) reader.skip();
      return { ...note, hasExit, recordedMs: timeMs };
    }),
  );
  return { digest: toHex(digest), found };
}

/** Returns the exits that a carnet's entries lack, according to the data recorded by `knownMs`. */
export function missingExits({ claims }: Proven, digest: string, knownMs: bigint): MissingExit[] {
  const listings = claims.filter((it) => it.kind === "listing");
  const movements = listings.find((it) => it.movements?.digest === digest)?.movements?.found ?? [];
  const notes = listings.find((it) => it.exitNotes?.digest === digest)?.exitNotes?.found ?? [];
  const counts = ({ entry, recordedMs }: ExitNotes["found"][number]): boolean => {
    const cancelledMs = movements[entry - 1]?.cancelledMs;
    return recordedMs <= knownMs && (cancelledMs === null || (cancelledMs ?? 0n) > knownMs);
  };
  const sums = new Map<string, { entry: number; member: string; pieces: Map<number, number> }>();
  for (const { entry, member, goods, hasExit } of notes.filter(counts)) {
    const sum = sums.get(`${entry} ${member}`) ?? { entry, member, pieces: new Map<number, number>() };
    sums.set(`${entry} ${member}`, sum);
    for (const { item, pieces } of goods)
      sum.pieces.set(item, (sum.pieces.get(item) ?? 0) + (hasExit ? -pieces : pieces));
  }
  return [...sums.values()].flatMap(({ entry, member, pieces }) => {
    const goods = [...pieces]
      .map(([item, count]) => ({ item, pieces: count }))
      .filter((it) => it.pieces > 0);
    return goods.length > 0 ? { entry, member, goods } : [];
  });
}
