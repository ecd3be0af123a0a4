/**
 * The reason for a refusal:
 *
 * - `damaged`: the file is not a proof bundle, or was changed or truncated in transit
 * - `malformed`: the input is not in the canonical form of its format
 * - `trust`: the trust file or genesis cannot be used
 * - `other-network`: the bundle belongs to a different network than the trusted one
 * - `signatures`: the required signatures are missing or invalid
 * - `outdated`: the bundle is older than the verifier's pin, or contradicts the pin (see `Pin`)
 * - `unproven`: a claim does not follow from the signed data
 */
export type Reason =
  "damaged" | "malformed" | "trust" | "other-network" | "signatures" | "outdated" | "unproven";

/** The only error that this library throws for bad input, whatever the input is. */
export class Refused extends Error {
  override readonly name = "Refused";
  readonly reason: Reason;

  constructor(reason: Reason, message: string) {
    super(message);
    this.reason = reason;
  }
}

/** The refusal of a short proof whose signer set is newer than the trust file. The proof might be genuine. */
export class NeedsSeals extends Refused {
  constructor(
    /** Version of the signer set that the proof names. */
    readonly needed: bigint,
    known: number,
  ) {
    super(
      "signatures",
      `this short proof needs signer set ${needed}, but the trust file ends with set ${known}; ` +
        "get a current trust file from a member (precinto trust --output FILE, or the explorer)",
    );
  }
}

/** The refusal of scanned text that is not one whole proof. */
export class BrokenScan extends Refused {
  constructor() {
    super(
      "damaged",
      "the scanned text is not a whole proof; scan each QR code once, in the order of their numbers",
    );
  }
}

/** Returns the result of `read`, or null if `read` refuses its input. */
export function unlessRefused<T>(read: () => T): T | null {
  try {
    return read();
  } catch (error) {
    if (error instanceof Refused) return null;
    throw error;
  }
}
