/** The notes below a page's verdict: an earlier version, an ended agreement, and missing content. */
import type { ReactElement, ReactNode } from "react";
import { Link, useLocation } from "wouter";
import { useFieldNames } from "../shared/fieldNames";
import { useFormat, useText } from "../text";
import { Note } from "../ui/feedback";
import { Button } from "../ui/fields";
import { isConveyance } from "./conveyances";
import { reload, type RecordProps } from "./record";
import { isGone } from "./State";

export function Notices({
  kind,
  record,
  version,
  children,
}: RecordProps & { version?: number; children: ReactNode }): ReactElement {
  const t = useText("records");
  const c = useText("common");
  const [path] = useLocation();
  const format = useFormat();
  const fieldNames = useFieldNames();
  const withheld = fieldNames(kind.type, record.withheld?.filter((it) => !isConveyance(it)) ?? []);
  const withheldConveyances = fieldNames(kind.type, record.withheld?.filter(isConveyance) ?? []);
  const isPermanentlyUnavailable = isGone(record) || record.state === "replaced";
  // Set if the owner has corrected the record, but this node still holds only the version with this number.
  const outdatedVersion = record.replaces_held;
  return (
    <>
      {children}
      {version && (
        <Note tone="suspended">
          {t("earlier", { version })} <Link href={path}>{t("showCurrent")}</Link>
        </Note>
      )}
      {record.sharing?.agreements.length === 0 && <Note tone="suspended">{t("uncovered")}</Note>}
      {record.on_hold && <Note>{t("onHold")}</Note>}
      {record.partial && withheld.length + withheldConveyances.length === 0 && <p>{t("partial")}</p>}
      {record.partial && withheld.length > 0 && <p>{t("withheldFields", { list: format.list(withheld) })}</p>}
      {record.partial && withheldConveyances.length > 0 && (
        <p>{t("withheldConveyances", { list: format.list(withheldConveyances) })}</p>
      )}
      {outdatedVersion && (
        <Note tone="suspended">
          {t("replacesHeld", { version: outdatedVersion })}{" "}
          <Link href={`${path}?version=${outdatedVersion}`}>{t("showHeld", { version: outdatedVersion })}</Link>
        </Note>
      )}
      {!record.record && (
        <Note>
          <p>{isPermanentlyUnavailable ? t.code("gone", record.state ?? "") : t(record.lost ? "lost" : "notHeld")}</p>
          {!isPermanentlyUnavailable && !record.withdrawn && !record.lost && (
            <Button kind="link" onClick={() => reload(kind)}>
              {c("retry")}
            </Button>
          )}
        </Note>
      )}
    </>
  );
}
