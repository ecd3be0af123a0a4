/** The lower part of a scan's page: its facts, links and history, with its proof's status in the margin. */
import type { Disclosed } from "precinto";
import type { ReactElement, ReactNode } from "react";
import { useSession } from "../../../api/session";
import { Holders, Versions } from "../../../records/History";
import { isWithin } from "../../../records/json";
import { Provenance } from "../../../records/Provenance";
import { LinkedResults } from "../../../records/scans/Links";
import { SCANS } from "../../../records/scans/scans";
import { useText } from "../../../text";
import { Columns } from "../../../ui/layout";
import { Details, useChangeDescription } from "./Details";
import type { ScanData, View } from "./record";
import css from "./scan.module.css";

const IMAGES_POINTER = "/images";

/** Whether a proof discloses the digest of each view (image file) in `views`, and of no further view. */
const hasDigests = ({ disclosure: { fields } }: Disclosed, views: View[]): boolean =>
  views.every((it, index) => fields.get(`${IMAGES_POINTER}/${index}/sha256`) === it.sha256) &&
  !fields.has(`${IMAGES_POINTER}/${views.length}/sha256`);

export function ScanRecord({ scan, children }: { scan: ScanData; children?: ReactNode }): ReactElement {
  const t = useText("scan");
  const { member } = useSession();
  const describeChange = useChangeDescription();
  const { record, content, review } = scan;
  const recordProps = { kind: SCANS, record };
  const isOwn = record.member === member;
  const isEditable = isOwn && Boolean(review && content) && !record.withdrawn;
  const views = content?.images ?? [];
  const canProveImages = views.length > 0 && !record.withheld?.some((it) => isWithin(it, IMAGES_POINTER));
  const disclosure = {
    fields: IMAGES_POINTER,
    supports: (it: Disclosed) => hasDigests(it, views),
    limits: t("imageProofLimits"),
    usage: (
      <>
        {t("imageProofUsage")}{" "}
        <code>
          precinto verify FILE <span className={css.nowrap}>--genesis genesis.cbor</span>{" "}
          <span className={css.nowrap}>--document IMAGE</span>
        </code>
      </>
    ),
  };
  return (
    <Columns
      margin={
        <Provenance
          {...recordProps}
          limits={t("proofLimits")}
          author={content?.author}
          disclosure={canProveImages ? disclosure : undefined}
        />
      }
    >
      {children}
      <Details {...{ scan, isEditable }} />
      <LinkedResults scan={record} isEditable={isEditable} />
      {(!review || record.version > 1) && <Versions {...recordProps} describeChange={describeChange} />}
      {isOwn && <Holders {...recordProps} />}
    </Columns>
  );
}
