/** Shows the annotated objects of a scan, as outlines on the image and as a table. */
import type { ReactElement } from "react";
import { useFormat, useText } from "../../../text";
import { Note } from "../../../ui/feedback";
import { Button } from "../../../ui/fields";
import { Section } from "../../../ui/layout";
import { Status } from "../../../ui/marks";
import { Table } from "../../../ui/tables";
import { useClasses } from "./classes";
import { boundsOf, cornersOf } from "./geometry";
import { LIGHT_TABLE_ID } from "./LightTable";
import { isOverruled, type MatchedObject, objectsOf, effectiveMarks } from "./matched";
import { type LabelledShape, Shapes, Swatch } from "./Outline";
import { isFinal, type Mark, type ScanData, useAuthor, useAnnotationAuthor } from "./record";
import css from "./scan.module.css";
import type { Viewer } from "./viewer";

export function Overlay({ scan, viewer }: { scan: ScanData; viewer: Viewer }): ReactElement {
  const classes = useClasses(scan);
  const items = objectsOf(scan)
    .filter((it) => it.image === viewer.index)
    .flatMap((object): LabelledShape[] => {
      const label = [...new Set(effectiveMarks(object).map((it) => classes.name(it.label)))].join(" / ");
      const kind = object.settled || object.unanimous ? "plain" : "disputed";
      const { number } = object;
      return effectiveMarks(object).map((annotation) => ({
        shape: annotation.shape,
        colour: classes.colour(annotation.label),
        kind,
        label,
        number,
      }));
    });
  return <Shapes {...{ viewer, items }} />;
}

/** A button that zooms the image viewer to the shapes in `marks`. All of them must be on the same image of the scan. */
export function ShowButton({ viewer, marks, text }: { viewer: Viewer; marks: Mark[]; text: string }): ReactElement {
  const t = useText("scan");
  function show(): void {
    viewer.show(marks[0]?.image ?? 0, boundsOf(marks.flatMap((it) => cornersOf(it.shape))));
    document.getElementById(LIGHT_TABLE_ID)?.scrollIntoView({ block: "nearest" });
  }
  return (
    <Button kind="link" title={t("show")} onClick={show}>
      <span className={css.nowrap}>{text}</span>
    </Button>
  );
}

/** Lists the annotators who examined the scan but drew no shape. */
export function SawNothing({ scan }: { scan: ScanData }): ReactElement | false {
  const t = useText("scan");
  const format = useFormat();
  const authorName = useAuthor(scan);
  const names = scan.authors.filter((it) => !scan.annotations.some((mark) => mark.author === it)).map(authorName);
  return names.length > 0 && <p>{t("whoSawNothing", { who: format.list(names), count: names.length })}</p>;
}

export function Objects({ scan, viewer }: { scan: ScanData; viewer: Viewer }): ReactElement {
  const t = useText("scan", "images");
  const c = useText("common");
  const format = useFormat();
  const authorOf = useAnnotationAuthor(scan);
  const classes = useClasses(scan);
  const hasComparison = (scan.review?.annotators ?? 0) > 1 && Boolean(scan.review?.objects.length);
  function renderStatus({ marks, settled, unanimous, consensus }: MatchedObject): ReactElement {
    if (marks.some((it) => isFinal(scan, it))) return <Status tone="valid">{t("object.decided")}</Status>;
    if (!settled && !unanimous) return <Status tone="suspended">{t("object.disputed")}</Status>;
    // `consensus` is the id of the accepted annotation. A settled object without one was rejected.
    if (settled && !consensus) return <Status tone="ended">{t("object.rejected")}</Status>;
    if (!unanimous)
      return <Status tone="valid">{t(scan.content?.adjudication ? "object.decided" : "object.majority")}</Status>;
    if (hasComparison) return <Status tone="valid">{t("object.unanimous")}</Status>;
    const accepted = marks.some((it) => it.review === "accepted");
    return <Status tone={accepted ? "valid" : "neutral"}>{t(accepted ? "object.accepted" : "object.proposed")}</Status>;
  }
  const renderLabels = (object: MatchedObject): ReactElement[] =>
    object.marks.map((annotation) => {
      const Label = isOverruled(object, annotation) ? "del" : "span";
      return (
        <p key={annotation.id}>
          <Swatch colour={classes.colour(annotation.label)} /> <Label>{classes.fullName(annotation.label)}</Label>{" "}
          <small>{[authorOf(annotation), annotation.tool].filter(Boolean).join(", ")}</small>
        </p>
      );
    });
  const hasSeveralAnnotations = ({ marks }: MatchedObject): boolean =>
    marks.filter((it) => !isFinal(scan, it)).length > 1;
  const areAnnotationsWithheld = scan.record.partial && scan.authors.length === 0;
  return (
    <Section title={t("annotations")}>
      {scan.review?.truncated && <Note tone="suspended">{t("truncated")}</Note>}
      <Table
        label={t("objects")}
        rows={objectsOf(scan).filter((it) => it.marks.length > 0)}
        empty={t(areAnnotationsWithheld ? "noneShared" : "noAnnotations")}
        columns={[
          {
            title: t("object"),
            cell: ({ number, marks }) => <ShowButton {...{ viewer, marks }} text={t("objectNo", { number })} />,
          },
          viewer.views.length > 1 && { title: t("view"), text: (it) => it.image + 1 },
          { title: t("labelBy"), cell: renderLabels },
          hasComparison && {
            title: t("overlap"),
            numeric: true,
            text: (it) => (hasSeveralAnnotations(it) ? format.number(it.overlap, { style: "percent" }) : "–"),
          },
          { title: c("status"), cell: renderStatus },
        ]}
      />
      <SawNothing scan={scan} />
    </Section>
  );
}
