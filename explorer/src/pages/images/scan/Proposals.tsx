/** The shapes that programs have proposed. They are no answer, and count only if a person accepts them. */
import type { ReactElement } from "react";
import { useFormat, useText } from "../../../text";
import { Button } from "../../../ui/fields";
import { Section } from "../../../ui/layout";
import { Status } from "../../../ui/marks";
import { Table } from "../../../ui/tables";
import { useClasses } from "./classes";
import { markOf, type Marks } from "./draft";
import { ShowButton } from "./Objects";
import { type LabelledShape, Swatch } from "./Outline";
import type { Annotation, ScanData } from "./record";
import type { Viewer } from "./viewer";

/** Returns the proposals in the current view, as dashed shapes with their confidence. */
export function useProposedShapes(scan: ScanData, viewer: Viewer): LabelledShape[] {
  const t = useText("scan");
  const format = useFormat();
  const classes = useClasses(scan);
  return scan.proposals.flatMap(({ image, shape, label, confidence }, index): LabelledShape[] => {
    const text = [classes.name(label), confidence && format.number(Number(confidence), { style: "percent" })];
    const number = t("proposalNo", { number: index + 1 });
    const colour = classes.colour(label);
    return image === viewer.index
      ? [{ shape, number, colour, kind: "disputed", label: text.filter(Boolean).join(" ") }]
      : [];
  });
}

/** With `marks`, the user's shapes in the editor, each proposal can be accepted. */
export function Proposals({
  scan,
  viewer,
  marks,
}: {
  scan: ScanData;
  viewer: Viewer;
  marks?: Marks;
}): ReactElement | null {
  const t = useText("scan", "common");
  const format = useFormat();
  const classes = useClasses(scan);
  if (scan.proposals.length === 0) return null;
  function renderAction({ all, set }: Marks, proposal: Annotation): ReactElement {
    const copy = markOf(proposal);
    if (all.some((it) => JSON.stringify(markOf(it)) === JSON.stringify(copy)))
      return <Status tone="valid">{t("object.accepted")}</Status>;
    return <Button onClick={() => set([...all, copy])}>{t("acceptProposal")}</Button>;
  }
  return (
    <Section title={t("proposals")}>
      <Table
        label={t("proposals")}
        rows={scan.proposals}
        empty=""
        columns={[
          {
            title: t("object"),
            cell: (it) => (
              <ShowButton
                viewer={viewer}
                marks={[it]}
                text={t("proposalNo", { number: scan.proposals.indexOf(it) + 1 })}
              />
            ),
          },
          {
            title: t("label"),
            cell: ({ label }) => (
              <>
                <Swatch colour={classes.colour(label)} /> {classes.fullName(label)}
              </>
            ),
          },
          { title: t("program"), text: (it) => it.tool },
          {
            title: t("confidence"),
            numeric: true,
            text: (it) => (it.confidence ? format.number(Number(it.confidence), { style: "percent" }) : "–"),
          },
          marks !== undefined && { title: t("actions"), cell: (it) => renderAction(marks, it) },
        ]}
      />
      <small>{t("proposalsHint")}</small>
    </Section>
  );
}
