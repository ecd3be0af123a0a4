/** The search index's settings, which the build and the browser share. */
import type { Options } from "minisearch";

/** The part of a page from one heading to the next. */
export interface Passage {
  /** The address, relative to the manual's root. */
  id: string;
  page: string;
  heading: string;
  text: string;
  language: string;
}

export const INDEX: Options<Passage> = {
  fields: ["page", "heading", "text"],
  storeFields: ["page", "heading", "language"],
  tokenize: (text) => text.split(/[^\p{L}\p{N}]+/u),
  processTerm: (term) => term.normalize("NFD").replace(/\p{M}/gu, "").toLowerCase(),
};
