import assert from "node:assert/strict";
import { test } from "node:test";
import { concat } from "../src/bytes.js";
import { cborToJson, jsonToCbor, Refused, toHex } from "../src/index.js";
import { keyToJson, toLine } from "../src/notation.js";
import { hex, vectors } from "./vectors.js";

const { values, other_spellings, refused, keys } = vectors("notation");

test("values and keys convert as in the vectors", () => {
  for (const { cbor, json } of values)
    assert.deepEqual(JSON.parse(cborToJson(hex(cbor))), JSON.parse(json));
  for (const { cbor, json } of [...values, ...other_spellings]) assert.equal(toHex(jsonToCbor(json)), cbor);
  for (const json of refused) assert.throws(() => jsonToCbor(json), Refused, json);
  for (const { components, json } of keys)
    assert.deepEqual(keyToJson(components.map(hex)), JSON.parse(json));
});

test("sizes are limited", () => {
  const zeros = (count: number): string => `[${"0,".repeat(count - 1)}0]`;
  assert.equal(jsonToCbor(zeros(99_999)).length, 100_004);
  for (const json of [zeros(100_000), `${" ".repeat(8 << 20)}0`, "[".repeat(50_000) + "]".repeat(50_000)])
    assert.throws(() => jsonToCbor(json), Refused);
  assert.match(cborToJson(new Uint8Array(100_000).fill(0x81)), /^\{"\$raw"/);
});

test("a line has no control or invisible character", () => {
  assert.equal(toLine("ñ a  b\u009b\u202e\u{e0001}"), '"ñ a\\u0020\\u0020b\\u009b\\u202e\\udb40\\udc01"');
});

test("combined and damaged values convert back to the same bytes", () => {
  let seed = 1;
  function randomBelow(limit: number): number {
    seed = (seed * 48_271) % 0x7fff_ffff;
    return seed % limit;
  }
  let readableCount = 0;
  for (let round = 0; round < 5000; round += 1) {
    const [header, length] = [
      [0xc1, 1],
      [0x82, 2],
      [0xa1, 2],
      [0xa2, 4],
    ][randomBelow(4)] as [number, number];
    const items = Array.from({ length }, () => hex(values[randomBelow(values.length)].cbor));
    const cbor = concat([Uint8Array.of(header), ...items]);
    const position = randomBelow(2 * cbor.length);
    if (position < cbor.length) cbor[position] = randomBelow(256);
    const json = cborToJson(cbor);
    if (!json.startsWith('{"$raw"')) readableCount += 1;
    assert.equal(toHex(jsonToCbor(json)), toHex(cbor));
  }
  assert.ok(readableCount > 1000, String(readableCount));
});
