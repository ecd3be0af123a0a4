/** A scan as the API returns it. */
import { useQuery, type UseQueryResult } from "@tanstack/react-query";
import { api, ok, queries, type Schemas } from "../../../api/client";
import { usePerson } from "../../../api/session";
import { SCANS, type StoredRecord, type } from "../../../records/scans/scans";
import { useText } from "../../../text";
import type { Shape, Size } from "./geometry";

export type Id = { member: string; id: string };
export type Review = Schemas["ScanReview"];
export type ScanObject = Schemas["ScanObject"];
/** The published table, and its version, from which the labels come. */
export type Taxonomy = { table: string; version: string };

/** The id prefix of an adjudicator's shapes. */
export const FINAL_ID_PREFIX = "final:";
/** The id prefix of a program's proposals. */
const PROPOSAL_ID_PREFIX = "proposal:";

/** One image file of a scan. */
export interface View extends Size {
  sha256: string;
  format: string;
  bit_depth?: number;
  view?: string;
  energies?: number[];
  resolution?: string;
}

/** A labelled shape. `image` is the index of the view in which the shape is drawn. */
export interface Mark {
  image: number;
  label: string;
  shape: Shape;
}

export interface Annotation extends Mark {
  id: string;
  author?: string;
  tool?: string;
  confidence?: string;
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
  taxonomy?: Taxonomy;
  /** The annotators who have examined the scan, even if they saw nothing. */
  answers?: { author?: string }[];
  control_result?: string;
  file_name?: string;
  annotations?: Annotation[];
  adjudication?: { by?: string; decided?: string; reason?: string };
  author?: string;
}

export interface ScanData {
  record: StoredRecord;
  /** Absent if this node does not hold the document. */
  content?: Content;
  /** The node's comparison of the annotations; absent for an earlier version. */
  review?: Review;
  /** The table and the descriptions of the labels; absent for an earlier version. */
  labels?: Schemas["ScanLabels"];
  /** The shapes of people. */
  annotations: Annotation[];
  /** The shapes of programs. */
  proposals: Annotation[];
  /** The findings of the cargo's controls that the user may see. */
  findings: Schemas["ScanFinding"][];
  /** The HS codes of the scan and of its control results. */
  hs: string[];
  score?: Schemas["ScanScore"] | null;
  /** The pseudonyms of the annotators, including those who saw nothing. The adjudicator is not among them. */
  authors: string[];
}

/** Whether an annotation is one of the adjudicator's final shapes. */
export const isFinal = ({ content }: Pick<ScanData, "content">, { id }: Annotation): boolean =>
  Boolean(content?.adjudication) && id?.startsWith(FINAL_ID_PREFIX);

/** Whether the person with `pseudonym` has annotated the scan, or has reported seeing nothing in it. */
export const hasAnswered = ({ authors }: ScanData, pseudonym?: string | null): boolean =>
  authors.some((it) => it === pseudonym);

/** Counts the scan's annotators, excluding the person with `pseudonym`. */
export const countOtherAnnotators = (scan: ScanData, pseudonym?: string | null): number =>
  (scan.review?.annotators ?? 0) - Number(scan.review?.authors.some((it) => it === pseudonym) ?? false);

/** Reads one version, by default the newest. */
export async function readScan({ member, id }: Id, version?: number): Promise<ScanData> {
  const shown: Partial<Schemas["ShownScan"]> & { record: StoredRecord } = version
    ? {
        record: await ok(
          api.GET("/v1/records/{type}/{id}", { params: { path: { type, id }, query: { member, version } } }),
        ),
      }
    : await ok(api.GET("/v1/library/scans/{id}", { params: { path: { id }, query: { member } } }));
  const { record, review, labels, findings = [], hs = [], score } = shown;
  const content = (record.record ?? undefined) as Content | undefined;
  const shapes = content?.annotations?.filter((it) => it.shape) ?? [];
  const isProposal = (it: Annotation): boolean =>
    review ? review.proposals.includes(it.id) : it.id?.startsWith(PROPOSAL_ID_PREFIX);
  const annotations = shapes.filter((it) => !isProposal(it));
  const proposals = shapes.filter(isProposal);
  const shapeAuthors = annotations.filter((it) => !isFinal({ content }, it)).flatMap((it) => it.author ?? []);
  const answers = content?.answers?.filter(({ author }) => !proposals.some((it) => it.author === author));
  const answerAuthors = review?.authors ?? answers?.flatMap((it) => it.author ?? []) ?? [];
  const authors = [...new Set([...answerAuthors, ...shapeAuthors])];
  return { record, content, review, labels, annotations, proposals, findings, hs, score, authors };
}

/** Returns a scan's image files, unless the owner withholds what is needed to show them. */
export function viewsOf(scan: ScanData | undefined): [View, ...View[]] | undefined {
  const images = scan?.content?.images ?? [];
  const [first, ...others] = images;
  return first && images.every((it) => it.sha256 && it.format && it.width && it.height)
    ? [first, ...others]
    : undefined;
}

/** Loads a scan. Ledger events do not refetch it, because the node reports each read to the scan's owner. */
export function useScan(id: Id, version?: number): UseQueryResult<ScanData> {
  return useQuery({
    queryKey: [SCANS.section, "scan", id.member, id.id, version],
    queryFn: () => readScan(id, version),
    gcTime: 0,
  });
}

/** Invalidates all cached queries of the scans section. It does not reload the page. */
export const reload = (): Promise<void> => queries.invalidateQueries({ queryKey: [SCANS.section] });

/**
 * Returns a function that formats an annotator's pseudonym: as the account name if that is known, and otherwise as a
 * numbered annotator.
 */
export function useAuthor({ authors }: ScanData): (pseudonym: string | undefined) => string {
  const t = useText("scan");
  const person = usePerson();
  return (it) => (it ? (person(it) ?? t("annotatorNo", { number: authors.indexOf(it) + 1 })) : t("unnamed"));
}

/** Returns a function that maps an annotation to the display name of the annotator or adjudicator who drew it. */
export function useAnnotationAuthor(scan: ScanData): (annotation: Annotation) => string {
  const t = useText("scan");
  const person = usePerson();
  const author = useAuthor(scan);
  return (it) => (isFinal(scan, it) ? t("finalBy", { who: person(it.author) ?? t("thirdPerson") }) : author(it.author));
}
