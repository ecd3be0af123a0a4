import { ed25519 } from "@noble/curves/ed25519.js";
import { sha512 } from "@noble/hashes/sha2.js";
import { concat } from "./bytes.js";

const { Point } = ed25519;
type Point = InstanceType<typeof Point>;

/** The order of the base point. */
const ORDER = Point.Fn.ORDER;

/**
 * Verifies a signature with the ledger's strict rule: S, the key A and R are canonical, A and R are not of
 * small order, and [S]B = R + [k]A holds without the cofactor.
 *
 * `ed25519.verify` of @noble/curves cannot be used. With any options, it multiplies both sides by the
 * cofactor and accepts an R of small order.
 */
export function isSigned(message: Uint8Array, signature: Uint8Array, key: Uint8Array): boolean {
  if (signature.length !== 64) return false;
  const pointR = point(signature.subarray(0, 32));
  const pointA = point(key);
  const s = littleEndian(signature.subarray(32));
  if (pointR === null || pointA === null || s >= ORDER) return false;
  const k = littleEndian(sha512(concat([signature.subarray(0, 32), key, message]))) % ORDER;
  return pointR.add(pointA.multiplyUnsafe(k)).equals(Point.BASE.multiplyUnsafe(s));
}

/** The point with this canonical encoding; null if there is none or it is of small order. */
export function point(bytes: Uint8Array): Point | null {
  try {
    const decoded = Point.fromBytes(bytes, false);
    return decoded.isSmallOrder() ? null : decoded;
  } catch {
    return null;
  }
}

function littleEndian(bytes: Uint8Array): bigint {
  return bytes.reduceRight((value, byte) => (value << 8n) | BigInt(byte), 0n);
}
