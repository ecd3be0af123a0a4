/** Builds the record of a new scan from the form, and sends it. */
import { api, ok, type Schemas, WAIT } from "../../../api/client";
import { conveyanceFields, type Conveyances } from "../../../records/conveyances";
import { now, zoneAt } from "../../../records/draft";
import { irregularitiesOf, isIrregular } from "../../../records/scans/cargo";
import { type } from "../../../records/scans/scans";
import type { Header } from "./header";

/** The form's fields, named by their JSON pointers in the record. */
export const BLANK_FIELDS = {
  "/reference": "",
  "/nature": "",
  /** Local time without a zone. */
  "/captured": "",
  "/identifiers/0/value": "",
  "/device/maker": "",
  "/device/model": "",
  "/goods/declared/0/description": "",
  "/goods/declared/0/hs": "",
  "/hs_edition": "2022",
  "/goods/confirmed": "",
  "/goods/concealment": "",
  "/licence/use": "",
  "/anonymization/images": "",
  "/anonymization/metadata": "",
};
export type Field = keyof typeof BLANK_FIELDS;

/** The characters allowed in a reference, for use inside `[...]` in a regular expression. */
export const REFERENCE_CHARACTERS = "A-Za-z0-9.\\/_:\\-";

/** The size of the largest file that the node accepts, in GiB. */
export const MAX_FILE_GIB = 16;

/** The values of the form. `threats` holds the selection made in `ThreatFields`. */
export type FormValues = typeof BLANK_FIELDS & Conveyances & { threats: string[] };

/** One file of the scan. */
export interface View extends Header {
  key: number;
  file: File;
  /** Absent while the file is being read. */
  sha256?: string;
  /** The fraction of the file that has been read, from 0 to 1. */
  fractionDone: number;
  /** Whether the user must enter the image's dimensions, because the browser cannot read them from the file. */
  needsManualSize: boolean;
  /** The viewing direction, such as `side` or `top`; empty if it is not stated. */
  view: string;
  /** For a 16-bit file, the scanner's real bit depth, if the user has entered it. */
  scannerBitDepth?: string;
}

type ViewMetadata = Omit<View, "key" | "fractionDone" | "needsManualSize">;

export function documentOf(values: FormValues, views: ViewMetadata[], pseudonym: string): object {
  const text = (field: Field): string | undefined => values[field].trim() || undefined;
  const captured = text("/captured");
  const container = text("/identifiers/0/value");
  const description = text("/goods/declared/0/description");
  const hs = text("/goods/declared/0/hs")?.replace(/[.\s]/g, "");
  return {
    reference: text("/reference"),
    nature: text("/nature"),
    captured: captured && `${captured}:00${zoneAt(new Date(captured))}`,
    entered: now(),
    images: views.map((view) => ({
      sha256: view.sha256,
      bytes: view.file.size,
      format: view.format,
      width: Number(view.width),
      height: Number(view.height),
      bit_depth: Number((view.bit_depth === "16" && view.scannerBitDepth) || view.bit_depth),
      view: view.view || undefined,
    })),
    device: { maker: text("/device/maker"), model: text("/device/model") },
    identifiers: container && [{ scheme: "container", value: container }],
    ...conveyanceFields(values),
    hs_edition: hs && text("/hs_edition"),
    goods: {
      // A line of goods needs a description, so the code stands in for a missing one.
      declared: (description ?? hs) && [{ description: description ?? `HS ${hs}`, hs }],
      irregularities: irregularitiesOf(values.threats),
      concealment: isIrregular(values.threats) ? text("/goods/concealment") : undefined,
      confirmed: text("/goods/confirmed"),
    },
    anonymization: { images: text("/anonymization/images"), metadata: text("/anonymization/metadata"), by: pseudonym },
    licence: { use: text("/licence/use") },
    author: pseudonym,
  };
}

/** Submits a new record to the node. With the mode `check`, the node only validates it. */
export async function submitRecord(record: object, mode?: "check"): Promise<Schemas["FilingAnswer"] | undefined> {
  // `follows` is the version that the record replaces. 0 means that the record must not exist yet.
  const body = { records: [record as never], follows: [0], mode };
  return (await ok(api.POST("/v1/records/{type}", { params: { ...WAIT, path: { type } }, body }))).results[0];
}
