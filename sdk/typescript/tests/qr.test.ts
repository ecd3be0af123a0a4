import assert from "node:assert/strict";
import { test } from "node:test";
import { fromQrText, Refused, toQrText } from "../src/index.js";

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
