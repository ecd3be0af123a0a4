/** Extracts the subject from event payloads that the HTTP API returns undecoded. */
import { toHex } from "./bytes.js";
import { CborReader } from "./cbor.js";
import { unlessRefused } from "./refused.js";

export type EventSubject =
  | { kind: "agreement"; id: string }
  /** For a common table, `owner` is the empty string. */
  | { kind: "table"; owner: string; name: string }
  | { kind: "document"; digest: string };

/**
 * Returns the agreement, table or document that an event concerns; null for any other event.
 *
 * This reads the first fields of the payload, and verifies nothing.
 */
export function eventSubject(topic: string, payload: Uint8Array): EventSubject | null {
  const reader = new CborReader(payload, "the event", "malformed");
  const [contract] = topic.split(".");
  return unlessRefused((): EventSubject | null => {
    reader.array(1, Infinity);
    // The events about the destruction or erasure of records are not about one agreement.
    if (contract === "agreements" && !/destroyed|eras/.test(topic))
      return { kind: "agreement", id: reader.text() };
    if (contract === "reference-tables")
      return { kind: "table", owner: reader.text(), name: reader.text() };
    if (contract !== "documents") return null;
    reader.skip(); // the action of a change, or the member of a movement
    reader.array(1, Infinity);
    return { kind: "document", digest: toHex(reader.bytes(32)) };
  });
}
