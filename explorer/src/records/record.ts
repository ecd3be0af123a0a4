/** Props and helpers for the components that show one version of a record. */
import { queries, type Schemas } from "../api/client";
import { isObject, type JsonObject } from "./json";
import type { RecordKind } from "./proposals";

export interface RecordProps {
  /** The record's type, and the explorer section that shows it. */
  kind: RecordKind;
  record: Schemas["RecordAnswer"];
}

export const documentOf = ({ record }: { record?: unknown }): JsonObject | undefined =>
  isObject(record) ? record : undefined;

/** Refetches all queries of the section that shows this kind of record. */
export const reload = ({ section }: RecordKind): Promise<void> => queries.invalidateQueries({ queryKey: [section] });
