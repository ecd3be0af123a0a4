/** Exported records, built around a bundle of schemas/vectors/proof.json. */
import assert from "node:assert/strict";
import { createHmac } from "node:crypto";
import { test } from "node:test";
import { tagged, toBase64, uint, utf8 } from "../src/bytes.js";
import { encode } from "../src/cbor.js";
import {
  AlteredRecord,
  describeKey,
  listedVersions,
  readFields,
  toHex,
  verifyExported,
} from "../src/index.js";
import { stateKey } from "../src/state.js";
import { leafHash, nodeHash } from "../src/log.js";
import { bundle } from "./vectors.js";

const { bytes, trust } = bundle("fields of an earlier version, and what became of it");
/** The first version of the bundle's record, and its secret (sdk/protocol/tests/proof/records.rs). */
const record = {
  finding: "discrepancy",
  declared: "8471300000",
  found: "8528520000",
  officer: { unit: "Puerto 3" },
  version: 1,
};
const secret = new Uint8Array(32).fill(1);

const mac = (tag: string, content: Uint8Array): Uint8Array =>
  Uint8Array.from(createHmac("sha256", secret).update(tag).update(content).digest());
const padding = (index: number): Uint8Array => leafHash(mac("precinto/record-padding", uint(index, 4)));
const shown = [...readFields(JSON.stringify(record))].map(([pointer, value], index) => [
  index,
  mac("precinto/record-salt", utf8(pointer)),
  [pointer, value],
]);
// Five fields leave three padding leaves.
const hashes = [padding(5), nodeHash(padding(6), padding(7))];

function exported(changes: object = {}): string {
  return JSON.stringify({
    format: "precinto/record/1",
    type: "control-result",
    member: "uy-dna",
    id: "05".repeat(16),
    version: 1,
    record,
    secret: toHex(secret),
    disclosure: toBase64(encode([1, tagged("precinto/test-schema"), 8, shown, hashes])),
    proof: toBase64(bytes),
    ...changes,
  });
}

test("an exported record is verified, and its proof shows what became of it", () => {
  const { proven, exported: found } = verifyExported(exported(), trust);
  assert.deepEqual([found.type, found.version.number], ["control-result", 1]);
  assert.equal(found.fields.get("/officer/unit"), "Puerto 3");
  assert.deepEqual(
    listedVersions(proven, "control-result", trust).map((it) => it.withdrawn),
    [null, null, "mistake"],
  );
  assert.deepEqual(listedVersions(proven, "model", trust), []);
});

test("changed, added and removed fields are named", () => {
  const changed = exported({ record: { ...record, declared: undefined, version: "1", zone: "A" } });
  assert.throws(() => verifyExported(changed, trust), AlteredRecord);
  assert.throws(() => verifyExported(changed, trust), {
    differences: [
      { pointer: "/declared", notarized: "8471300000", found: undefined },
      { pointer: "/version", notarized: 1, found: "1" },
      { pointer: "/zone", notarized: undefined, found: "A" },
    ],
  });
});

test("any other change of the file is refused with its cause", () => {
  const cases: [file: string, message: RegExp][] = [
    [exported().slice(0, -1), /not valid JSON/],
    ["[1]", /not a JSON object/],
    [exported({ format: "precinto/record/2" }), /format is not/],
    [exported({ remark: "" }), /"remark" is unknown/],
    [exported().replace("{", '{"record":{},'), /"record" is unknown or repeated/],
    [exported().replace('"found"', '"found":"0","found"'), /repeated/],
    [exported({ proof: undefined }), /proof is missing/],
    [exported({ proof: "?" }), /not base64/],
    [exported({ type: "model" }), /does not show this version/],
    [exported({ member: "br-rfb" }), /does not show this version/],
    [exported({ version: 2 }), /does not belong to this record/],
    [exported({ secret: "00".repeat(32) }), /the secret does not belong/],
  ];
  for (const [file, message] of cases)
    assert.throws(() => verifyExported(file, trust), { name: "Refused", message });
});

test("a key is described by its contract's name and its components", () => {
  assert.deepEqual(describeKey(stateKey(3, "h", Uint8Array.of(0, 255)), trust), {
    contract: "control-results",
    parts: ["h", "00ff"],
  });
  assert.equal(describeKey(stateKey(99), trust).contract, null);
});
