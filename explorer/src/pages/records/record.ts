/** One version of a private record, as its page passes it to the shared parts. */
import { queries, type Schemas } from "../../api/client";
import type { Subject } from "../controls/proposals";

export interface Shown {
  subject: Subject;
  record: Schemas["RecordAnswer"];
}

export const reload = ({ section }: Subject): Promise<void> => queries.invalidateQueries({ queryKey: [section] });
