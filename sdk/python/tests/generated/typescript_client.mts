// Uses the types that openapi-typescript has generated, without a cast.
// Usage: typescript_client.mjs URL TOKEN. Prints the results, and writes typescript.precinto.
import { writeFileSync } from "node:fs";
import createClient from "openapi-fetch";
import { record } from "./record.mjs";
import type { paths } from "./schema.mjs";

const [baseUrl, token] = process.argv.slice(2);
const node = createClient<paths>({ baseUrl, headers: { Authorization: `Bearer ${token}` } });

for (const result of ["A1", "A2"]) {
  const { data, error } = await node.POST("/v1/records/{type}", {
    params: {
      path: { type: "control-result" },
      query: { wait: "committed", timeout_ms: 30_000 },
      header: { "Idempotency-Key": `typescript-${result}` },
    },
    body: { records: [{ ...record, reference: "GENERATED-TS", result }] },
  });
  if (error) throw new Error(error.detail);
  console.log(data.results[0].outcome, data.results[0].version);
}

const params = { path: { scheme: "uy-rut", identifier: "214033020011" } };
const found = await node.GET("/v1/aeo/operators/{scheme}/{identifier}", { params });
if (found.error) throw new Error(found.error.detail);
if (typeof found.data !== "string") console.log(found.data.operators[0].authorizations[0].standing);

const proof = await node.GET("/v1/aeo/operators/{scheme}/{identifier}/proof", { params, parseAs: "arrayBuffer" });
if (proof.error) throw new Error(proof.error.detail);
writeFileSync("typescript.precinto", new Uint8Array(proof.data));
