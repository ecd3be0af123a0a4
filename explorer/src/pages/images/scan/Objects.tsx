/** The objects of a scan: the annotations that the node matched across annotators, and what holds for each. */
import type { ReactElement } from "react";
import { useFormat, useText } from "../../../text";
import { Note } from "../../../ui/feedback";
import { Button } from "../../../ui/fields";
import { Section } from "../../../ui/layout";
import { Status } from "../../../ui/marks";
import { Table } from "../../../ui/tables";
import { boundsOf, cornersOf } from "./geometry";
import { TABLE_ID } from "./LightTable";
import { type Labelled, Shapes } from "./Outline";
import { type Annotation, type Mark, type ScanData, type ScanObject, useAuthor } from "./record";
import css from "./scan.module.css";
import type { Viewer } from "./viewer";

export interface Numbered extends ScanObject {
  number: number;
  marks: Annotation[];
  /** The annotations that hold. A record may state several, with different labels. */
  holding: Annotation[];
}

/** Without the node's comparison, every annotation is an object of its own. */
export function objectsOf({ review, annotations }: ScanData): Numbered[] {
  const byId = new Map(annotations.map((it) => [it.id, it]));
  const find = (ids: string[]): Annotation[] => ids.flatMap((id) => byId.get(id) ?? []);
  const single = ({ id, image, review }: Annotation): ScanObject => ({
    ...{ image, annotations: [id], overlap: 1, unanimous: true, settled: true },
    consensus: review === "rejected" ? undefined : id,
  });
  return (review?.objects.length ? review.objects : annotations.map(single)).map((it, at) => ({
    ...it,
    number: at + 1,
    marks: find(it.annotations),
    holding: find(it.annotations.filter((id) => id === it.consensus || review?.consensus.includes(id))),
  }));
}

/** Returns the annotations that hold, or all annotations of an object that is not settled. */
export const standing = ({ marks, settled, holding }: Numbered): Annotation[] => (settled ? holding : marks);

/** Whether the object is settled against this annotation. Another annotator's matching shape is not overruled. */
export const isOverruled = ({ settled, holding }: Numbered, { review, label }: Annotation): boolean =>
  settled && (review === "rejected" || !holding.some((it) => it.label === label));

export function Overlay({ scan, viewer }: { scan: ScanData; viewer: Viewer }): ReactElement {
  const items = objectsOf(scan)
    .filter((it) => it.image === viewer.index)
    .flatMap((object): Labelled[] => {
      const label = [...new Set(standing(object).map((it) => it.label))].join(" / ");
      const kind = object.settled || object.unanimous ? "plain" : "disputed";
      return standing(object).map(({ shape }) => ({ shape, kind, label, number: object.number }));
    });
  return <Shapes {...{ viewer, items }} />;
}

/** Zooms the light table to some shapes of one view. */
export function ShowButton({ viewer, marks, text }: { viewer: Viewer; marks: Mark[]; text: string }): ReactElement {
  const t = useText("scan");
  function show(): void {
    viewer.show(marks[0]?.image ?? 0, boundsOf(marks.flatMap((it) => cornersOf(it.shape))));
    document.getElementById(TABLE_ID)?.scrollIntoView({ block: "nearest" });
  }
  return (
    <Button kind="link" title={t("show")} onClick={show}>
      <span className={css.nowrap}>{text}</span>
    </Button>
  );
}

export function Objects({ scan, viewer }: { scan: ScanData; viewer: Viewer }): ReactElement {
  const [t, c, format, author] = [useText("scan", "images"), useText("common"), useFormat(), useAuthor(scan)];
  const compared = (scan.review?.annotators ?? 0) > 1 && Boolean(scan.review?.objects.length);
  function status({ marks, settled, unanimous, consensus }: Numbered): ReactElement {
    if (!settled && !unanimous) return <Status tone="suspended">{t("object.disputed")}</Status>;
    if (settled && !consensus) return <Status tone="ended">{t("object.rejected")}</Status>;
    if (!unanimous)
      return <Status tone="valid">{t(scan.content?.adjudication ? "object.decided" : "object.majority")}</Status>;
    if (compared) return <Status tone="valid">{t("object.unanimous")}</Status>;
    const accepted = marks.some((it) => it.review === "accepted");
    return <Status tone={accepted ? "valid" : "neutral"}>{t(accepted ? "object.accepted" : "object.proposed")}</Status>;
  }
  const labels = (object: Numbered): ReactElement[] =>
    object.marks.map((it) => {
      const Label = isOverruled(object, it) ? "del" : "span";
      return (
        <p key={it.id}>
          <Label>
            <code>{it.label}</code>
          </Label>{" "}
          <small>{[author(it.author), it.tool].filter(Boolean).join(", ")}</small>
        </p>
      );
    });
  return (
    <Section title={t("annotations")}>
      {scan.review?.truncated && <Note tone="suspended">{t("truncated")}</Note>}
      <Table
        label={t("objects")}
        rows={objectsOf(scan).filter((it) => it.marks.length > 0)}
        empty={t(scan.record.partial ? "noneShared" : "noAnnotations")}
        columns={[
          {
            title: t("object"),
            cell: ({ number, marks }) => <ShowButton {...{ viewer, marks }} text={t("objectNo", { number })} />,
          },
          viewer.views.length > 1 && { title: t("view"), text: (it) => it.image + 1 },
          { title: t("labelBy"), cell: labels },
          compared && {
            title: t("overlap"),
            numeric: true,
            text: (it) => (it.marks.length > 1 ? format.number(it.overlap, { style: "percent" }) : "–"),
          },
          { title: c("status"), cell: status },
        ]}
      />
    </Section>
  );
}
