/** Documents, reference tables and their events, against schemas/vectors/documents.json. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { encode } from "../src/cbor.js";
import {
  documentAt,
  documentStanding,
  eventSubject,
  type IssuedDocument,
  Refused,
  type StateRecord,
  type TableHistory,
  versionInForce,
} from "../src/index.js";
import { documents } from "../src/issued.js";
import { movements } from "../src/movements.js";
import { stateKey } from "../src/state.js";
import { tableHistory } from "../src/tables.js";
import { hex, vectors } from "./vectors.js";

const {
  changes,
  versions,
  document: digest,
  day,
  time_ms,
  hand_overs,
  arguments: calls,
} = vectors("documents");
const TABLES = 5;
const DOCUMENTS = 6;
const time = BigInt(time_ms);

function log(key: Uint8Array, payloads: Uint8Array[]): StateRecord[] {
  const entries = payloads.map((payload, index) => ({
    height: 1n,
    timeMs: time + BigInt(index),
    transaction: "",
    member: "",
    payload,
  }));
  return [{ key, value: null, entries }];
}

const history = stateKey(DOCUMENTS, "h", hex(digest));
const after = (count: number): IssuedDocument =>
  documents(DOCUMENTS, history, log(history, changes.slice(0, count).map(hex)))?.found[0] as IssuedDocument;

test("a document is what its last change recorded", () => {
  const issued = after(1);
  assert.deepEqual(issued, {
    digest,
    kind: "bill-of-lading",
    issuer: "uy-dna",
    validFrom: day,
    validUntil: null,
    status: "valid",
    title: { holder: hand_overs[0].to, number: 0, sinceMs: time },
    transaction: "ce922519a3c3ecaf9b0986c2449c7680895c15f4b0e9818e994e14a4d28b6aaf",
    issuedMs: time,
    reason: null,
    replaces: null,
    replacedBy: null,
  });
  const other = "c2237ff90f6125f499ea492b60d50a9ba04c774f74afd477875e99530b4cbef8";
  const title = { holder: null, number: 2, sinceMs: time + 2n };
  assert.equal(after(2).title?.holder, hand_overs[1].to);
  assert.deepEqual(after(3), { ...issued, status: "surrendered", title });
  assert.deepEqual(after(4), { ...issued, status: "replaced", title, replacedBy: other });
  assert.deepEqual(after(5), {
    ...issued,
    status: "revoked",
    title: null,
    reason: "order",
    replaces: other,
  });

  const key = stateKey(DOCUMENTS, "d", hex(digest));
  const plain = [{ key, value: hex(changes[0]).subarray(2), entries: null }];
  assert.deepEqual(documents(DOCUMENTS, stateKey(DOCUMENTS, "d"), plain), {
    digest: null,
    found: [issued],
  });
});

test("only an empty listing of a document's own key shows that it was never issued", () => {
  assert.deepEqual(documents(DOCUMENTS, history, []), { digest, found: [] });
  assert.equal(documents(TABLES, history, []), null);
  assert.equal(documents(DOCUMENTS, stateKey(DOCUMENTS, "m", hex(digest)), []), null);
  assert.equal(documents(DOCUMENTS, stateKey(DOCUMENTS, "h", hex(digest), "x"), []), null);
  assert.throws(() => documents(DOCUMENTS, history, log(history, [hex(versions[0])])), Refused);
});

test("a document is valid from the start of its first day to the end of its last", () => {
  const start = BigInt(day * 86_400_000);
  const end = BigInt((day + 2) * 86_400_000);
  assert.deepEqual(
    [start - 1n, start, end - 1n, end].map((it) =>
      documentStanding({ ...after(1), validUntil: day + 1 }, it),
    ),
    ["not-yet-valid", "valid", "valid", "expired"],
  );
  assert.equal(documentStanding(after(5), start), "revoked");
});

test("a change applies from its recording, and the issue also before", () => {
  const entries = log(history, changes.map(hex))[0]?.entries ?? [];
  assert.deepEqual(
    [-1n, 0n, 1n, 3n, 4n].map((it) => documentAt(entries, time + it, time + 4n)),
    [1, 1, 2, 4, 5].map(after),
  );
  assert.deepEqual(documentAt(entries, time + 4n, time + 1n), after(2));
  assert.equal(documentAt(entries, time, time - 1n), null);
});

test("a document revoked for error or fraud was never valid", () => {
  const before = (reason: number): string | undefined => {
    const revoked = hex(changes[4]);
    revoked[revoked.length - 35] = reason; // only the digest in `replaces` follows
    const entries = log(history, [hex(changes[0]), revoked])[0]?.entries ?? [];
    return documentAt(entries, time, time + 1n)?.status;
  };
  assert.deepEqual([0, 1, 2, 3, 4].map(before), ["revoked", "valid", "revoked", "valid", "valid"]);
});

test("notes mark the movements of a carnet", () => {
  const key = stateKey(DOCUMENTS, "m", hex(digest));
  const below = stateKey(DOCUMENTS, "m", hex(digest), "n");
  const moved = encode(["br-rfb", [hex(digest), 2, day, [[1, 10]]]]);
  const notes = log(below, [encode([0, [2, 7]]), encode([1, [2]]), encode([2, [1]])]);
  const same = { member: "br-rfb", movement: "re-export", day, goods: [{ item: 1, pieces: 10 }] };
  assert.deepEqual(movements(DOCUMENTS, key, [...log(key, [moved, moved]), ...notes])?.found, [
    { ...same, number: 1, voucher: null, late: false, recordedMs: time, cancelledMs: time + 2n },
    { ...same, number: 2, voucher: 7, late: true, recordedMs: time + 1n, cancelledMs: null },
  ]);
  assert.throws(() => movements(DOCUMENTS, key, [...log(key, [moved]), ...notes]), Refused);
  assert.equal(movements(DOCUMENTS, below, []), null);
  assert.equal(movements(DOCUMENTS, history, []), null);
});

test("a table's history has its versions and withdrawals", () => {
  const common = stateKey(TABLES, "h", "", "hs");
  const own = stateKey(TABLES, "h", "uy-dna", "ncm");
  const version = {
    number: 0n,
    label: "HS 2022",
    effective: day,
    digest: "0d4fc4a78d3706edccafb665a8b2fdd9309e82c78625bb0f2b8e7bb9e1c4d21c",
    rows: 5612,
    source: "World Customs Organization",
    publishedMs: time,
    withdrawn: null,
  };
  assert.deepEqual(tableHistory(TABLES, common, log(common, [hex(versions[0])])), {
    owner: "",
    name: "hs",
    versions: [version],
  });
  assert.deepEqual(tableHistory(TABLES, own, log(own, [hex(versions[1])]))?.versions, [
    { ...version, number: 7n, withdrawn: { recordedMs: time + 1n, reason: "cut short" } },
  ]);
  assert.deepEqual(tableHistory(TABLES, own, []), { owner: "uy-dna", name: "ncm", versions: [] });
  assert.equal(tableHistory(TABLES, stateKey(TABLES, "t", "uy-dna", "ncm"), []), null);
  assert.equal(tableHistory(DOCUMENTS, own, []), null);
});

test("the version in force has the latest day, then the highest number, and is not withdrawn", () => {
  const key = stateKey(TABLES, "h", "", "hs");
  const entry = (number: number, from: number, ...withdrawal: [number, string][]): Uint8Array =>
    encode(["", "hs", number, ["v", from, new Uint8Array(32), 0, ""], 100 + number, ...withdrawal]);
  const entries = [entry(0, 20), entry(1, 10), entry(2, 20), entry(2, 20, [103, "wrong file"])];
  const table = tableHistory(TABLES, key, log(key, entries)) as TableHistory;
  const inForce = (on: number, known: bigint): bigint | undefined =>
    versionInForce(table, on, known)?.number;
  assert.deepEqual(
    [9, 10, 19, 20].map((on) => inForce(on, 103n)),
    [undefined, 1n, 1n, 0n],
  );
  assert.deepEqual(
    [99n, 101n, 102n, 103n].map((known) => inForce(20, known)),
    [undefined, 0n, 2n, 0n],
  );
});

test("an event names its document, table or agreement", () => {
  assert.deepEqual(eventSubject("documents.revoked", hex(changes[4])), { kind: "document", digest });
  assert.deepEqual(
    eventSubject("documents.moved", Uint8Array.of(0x82, ...encode("br-rfb"), ...hex(calls.move))),
    {
      kind: "document",
      digest: calls.move.slice(6, 70),
    },
  );
  assert.deepEqual(eventSubject("reference-tables.withdrawn", hex(versions[1])), {
    kind: "table",
    owner: "uy-dna",
    name: "ncm",
  });
  const agreement = encode(["pool", [], []]);
  assert.deepEqual(eventSubject("agreements.signed", agreement), { kind: "agreement", id: "pool" });
  assert.equal(eventSubject("governance.enrolled", agreement), null);
  assert.equal(eventSubject("documents.issued", agreement), null);
});
