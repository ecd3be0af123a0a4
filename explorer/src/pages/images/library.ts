/** What the pages of the X-ray library share. */
import { api, ok, type Schemas } from "../../api/client";
import type { Subject } from "../../records/proposals";
import type { Tone } from "../../ui/marks";

export const type = "reference-data";
export const SCANS: Subject = { type, section: "library", authors: ["annotator", "officer"] };

export const FILTERS = ["reference", "member", "threat", "label", "scanner", "nature", "review"] as const;
export type Selection = Partial<Record<(typeof FILTERS)[number], string>>;

export const galleryPath = (selection: Selection): string => `/images?${new URLSearchParams(selection)}`;
export const scanPath = ({ member, id }: { member: string; id: string }): string => `/images/${member}/${id}`;

/** Whether the node renders previews of a file format. */
export const hasPreview = (format: string): boolean => ["png", "jpeg", "tiff"].includes(format);

const TONES: Record<string, Tone> = { contested: "suspended", reviewed: "valid", adjudicated: "valid" };
export const toneOf = (review: string): Tone => TONES[review] ?? "neutral";

/** Repeats a query while the node builds its index. */
export const whileIndexing = ({ state }: { state: { data?: { indexing: boolean } } }): number | false =>
  state.data?.indexing ? 1_000 : false;

export const loadReport = (few?: number): Promise<Schemas["LibraryReport"]> =>
  ok(api.GET("/v1/library/report", { params: { query: { few } } }));
