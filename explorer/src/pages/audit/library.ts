/** Parts of the verifier library that its index does not export. */
export { fromHex } from "../../../../sdk/typescript/src/bytes";
export { Reader } from "../../../../sdk/typescript/src/cbor";
export { readFields } from "../../../../sdk/typescript/src/document";
export { versionsOf } from "../../../../sdk/typescript/src/notarized";
export { parseKey } from "../../../../sdk/typescript/src/state";
