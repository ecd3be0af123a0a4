/** The filters, paths and queries that the pages of the X-ray library share. */
import { useQuery, type UseQueryResult } from "@tanstack/react-query";
import { api, ok, type Schemas } from "../../api/client";
import type { Tone } from "../../ui/marks";

/** The `owner` value of a common table, which belongs to all members. */
export const COMMON_OWNER = "common";

export const FILTERS = [
  "reference",
  "member",
  "threat",
  "label",
  "scanner",
  "nature",
  "review",
  "hs",
  "open_finding",
  "unmarked_threat",
  "order",
] as const;
export type Selection = Partial<Record<(typeof FILTERS)[number], string>>;

/**
 * Converts the gallery's filters to query parameters. The review state `proposed` lists the scans that await review.
 * Users must not review their own work, so `answered: false` then omits the scans that this user has annotated.
 */
export const queryOf = (selection: Selection): Selection & { answered?: boolean } =>
  selection.review === "proposed" ? { ...selection, answered: false } : selection;

export const galleryPath = (selection: Selection): string => `/images?${new URLSearchParams(selection)}`;
export const scanPath = ({ member, id }: { member: string; id: string }): string => `/images/${member}/${id}`;

export const SCORE_FORMAT = { minimumFractionDigits: 2, maximumFractionDigits: 2 };

/** Whether the node renders previews of a file format. */
export const hasPreview = (format: string): boolean => ["png", "jpeg", "tiff"].includes(format);

const TONES: Record<string, Tone> = { contested: "suspended", reviewed: "valid", adjudicated: "valid" };
export const toneOf = (review: string): Tone => TONES[review] ?? "neutral";

/** A `refetchInterval` function that polls every second while the node builds its index. */
export const pollWhileIndexing = ({ state }: { state: { data?: { indexing: boolean } } }): number | false =>
  state.data?.indexing ? 1_000 : false;

export const useLabelTables = (): UseQueryResult<Schemas["LabelTables"]> =>
  useQuery({ queryKey: ["tables", "labels"], queryFn: () => ok(api.GET("/v1/library/labels")) });

export const loadReport = (): Promise<Schemas["LibraryReport"]> => ok(api.GET("/v1/library/report"));
