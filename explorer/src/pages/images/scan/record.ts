/** A scan as the API returns it. */
import { useQuery, type UseQueryResult } from "@tanstack/react-query";
import { api, ApiError, ok, queries, type Schemas } from "../../../api/client";
import { usePerson } from "../../../api/session";
import { useText } from "../../../text";
import { SCANS, type } from "../library";
import type { Shape, Size } from "./geometry";

export type Id = { member: string; id: string };
export type Stored = Schemas["RecordAnswer"];
export type Review = Schemas["ScanReview"];
export type ScanObject = Schemas["ScanObject"];
type Facts = Extract<Schemas["FactsAnswer"], { modality: string }>;

/** One image file of a scan. */
export interface View extends Size {
  sha256: string;
  format: string;
  bit_depth?: number;
  view?: string;
  energies?: number[];
  resolution?: string;
}

export interface Mark {
  image: number;
  label: string;
  shape: Shape;
}

export interface Annotation extends Mark {
  id: string;
  author?: string;
  tool?: string;
  review?: string;
}

type Goods = { description?: string; hs?: string }[];

/** The fields of the record's schema that the page uses. The owner may withhold any of them. */
export interface Content {
  reference?: string;
  captured?: string;
  place?: string;
  images?: View[];
  device?: { maker?: string; model?: string };
  identifiers?: { scheme?: string; value?: string }[];
  goods?: { declared?: Goods; found?: Goods; irregularities?: string[]; concealment?: string; confirmed?: string };
  taxonomy?: { table: string; version: string };
  annotations?: Annotation[];
  adjudication?: { by?: string; decided?: string; reason?: string };
  author?: string;
}

export interface ScanData {
  record: Stored;
  /** Absent if this node does not hold the document. */
  content?: Content;
  /** Absent for an earlier version. */
  review?: Review;
  annotations: Annotation[];
  /** The pseudonyms of the annotations' authors. */
  authors: string[];
}

export const factsOf = (record: Stored): Facts => record.public.facts as Facts;

/** Reads one version, by default the newest. */
export async function readScan({ member, id }: Id, version?: number): Promise<ScanData> {
  const { record, review } = version
    ? {
        record: await ok(
          api.GET("/v1/records/{type}/{id}", { params: { path: { type, id }, query: { member, version } } }),
        ),
        review: undefined,
      }
    : await ok(api.GET("/v1/library/scans/{id}", { params: { path: { id }, query: { member } } }));
  const content = (record.record ?? undefined) as Content | undefined;
  const annotations = content?.annotations?.filter((it) => it.shape) ?? [];
  return { record, content, review, annotations, authors: [...new Set(annotations.flatMap((it) => it.author ?? []))] };
}

/** Each read is reported to the owner, so ledger events do not repeat it. */
export function useScan(id: Id, version?: number): UseQueryResult<ScanData> {
  return useQuery({
    queryKey: [SCANS.section, "scan", id.member, id.id, version],
    queryFn: () => readScan(id, version),
    gcTime: 0,
  });
}

export const reload = (): Promise<void> => queries.invalidateQueries({ queryKey: [SCANS.section] });

/** Returns the name of an own account, or a number for an annotator whose pseudonym is not resolved. */
export function useAuthor({ authors }: ScanData): (pseudonym: string | undefined) => string {
  const [t, person] = [useText("scan"), usePerson()];
  return (it) => (it ? (person(it) ?? t("annotatorNo", { number: authors.indexOf(it) + 1 })) : t("unnamed"));
}

/** Returns a handler for a failed save. It explains a conflict with another person, and loads that person's version. */
export function useConflicts(onConflict?: () => void): (error: unknown) => Promise<never> {
  const t = useText("scan");
  return async (error) => {
    const code = error instanceof ApiError && error.code;
    if (code !== "not-newest" && code !== "pending-exists") throw error;
    onConflict?.();
    await reload();
    throw new Error(t(`conflict.${code}`));
  };
}
