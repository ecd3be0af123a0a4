import assert from "node:assert/strict";
import { test } from "node:test";
import { utf8 } from "../src/bytes.js";
import { BrokenScan, fromQrText, Refused, toQrText, toQrTexts, unscanned } from "../src/index.js";
import { bundle } from "./vectors.js";

test("QR text has the examples of RFC 9285", () => {
  for (const [plain, encoded] of [
    ["AB", "BB8"],
    ["Hello!!", "%69 VD92EX0"],
    ["base-45", "UJCLQE7W581"],
  ]) {
    const bytes = new TextEncoder().encode(plain);
    assert.equal(toQrText(bytes), `PRECINTO:${encoded}`);
    assert.deepEqual(fromQrText(`PRECINTO:${encoded}\n`), bytes);
  }
});

test("other text is not a proof, and damaged text is refused", () => {
  assert.equal(fromQrText("https://example.org"), null);
  for (const damaged of ["GGW", "BB8A", "bb8", "::"])
    assert.throws(() => fromQrText(`PRECINTO:${damaged}`), Refused);
});

const { bytes: proof } = bundle("a revoked authorization");

test("the texts of several codes join to the proof, even if a scanner trims them", () => {
  for (let capacity = 500; capacity < 600; capacity += 1) {
    const parts = toQrTexts(proof, capacity);
    assert.equal(parts.join(""), toQrText(proof));
    assert.ok(parts.every((it) => it.length <= capacity && it === it.trim()));
  }
  for (const between of ["", "\n", "\r\n\r\n"])
    assert.deepEqual(unscanned(utf8(toQrTexts(proof, 500).join(between))), proof);
  assert.equal(unscanned(proof), proof);
});

test("a missing, repeated or swapped code is reported as such", () => {
  const parts = toQrTexts(proof, Math.ceil(toQrText(proof).length / 3) + 9);
  assert.equal(parts.length, 3);
  for (const order of ["0", "01", "02", "12", "021", "102", "0112", "0122"]) {
    const text = [...order].map((at) => parts[Number(at)]).join("\n");
    assert.throws(() => unscanned(utf8(text)), BrokenScan, order);
  }
});
