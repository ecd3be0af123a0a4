/** One scan of a practice round: the officer marks what they see, and then gets the right shapes. */
import { useQuery } from "@tanstack/react-query";
import { type ReactElement, useState } from "react";
import type { Schemas } from "../../../api/client";
import { useText } from "../../../text";
import { Loaded, Note } from "../../../ui/feedback";
import { Button } from "../../../ui/fields";
import { Actions, Stack } from "../../../ui/layout";
import { Verdict } from "../../../ui/marks";
import { useFilters } from "../../../ui/state";
import { classesOf } from "../scan/classes";
import { type DraftMark, useMarks } from "../scan/draft";
import { Drawing } from "../scan/Drawing";
import { boxAround, snap } from "../scan/geometry";
import { LightTable } from "../scan/LightTable";
import { objectsOf } from "../scan/matched";
import { Overlay, ShowButton } from "../scan/Objects";
import { Outline } from "../scan/Outline";
import { readScan, type ScanData, type View, viewsOf } from "../scan/record";
import { useTools } from "../scan/tools";
import { useDisplay, useViewer } from "../scan/viewer";
import { type Tally, tallyOf } from "./tally";

/** An officer only points at objects, so the shapes have no label. */
const UNLABELLED = classesOf([]);

interface Props {
  outline: Schemas["ScanOutline"];
  onAnswer: (tally: Tally) => void;
  onNext: () => void;
}

export function Question({ outline, ...props }: Props): ReactElement {
  const t = useText("practice");
  const filters = useFilters("view");
  function next(): void {
    filters.set({ view: "" });
    props.onNext();
  }
  const query = useQuery({
    queryKey: ["practice", outline.member, outline.id],
    queryFn: () => readScan(outline),
    staleTime: Infinity,
    gcTime: 0,
  });
  const skip = (
    <Actions>
      <Button onClick={next}>{t("skip")}</Button>
    </Actions>
  );
  return (
    <>
      <Loaded query={query}>
        {(scan) => {
          const views = viewsOf(scan);
          // The node chose this version. A later one may have no right answer.
          const isUnchanged = scan.record.version === outline.version && !scan.review?.open_finding;
          if (views && isUnchanged) return <Answer {...props} {...{ scan, views }} onNext={next} />;
          return (
            <>
              <Note>{t("changed")}</Note>
              {skip}
            </>
          );
        }}
      </Loaded>
      {query.error && skip}
    </>
  );
}

function Answer(props: Omit<Props, "outline"> & { scan: ScanData; views: [View, ...View[]] }): ReactElement {
  const { scan, views, onAnswer, onNext } = props;
  const t = useText("practice", "scan");
  const viewer = useViewer(scan.record, views, useDisplay());
  const [value, onChange] = useState<DraftMark[]>([]);
  const marks = useMarks({ value, onChange }, []);
  const tools = useTools(viewer, marks, { createLabel: (label) => ({ label }), labelOf: () => "" });
  const [tally, setTally] = useState<Tally>();
  const right = objectsOf(scan).flatMap((it) => it.accepted.slice(0, 1));
  function answer(): void {
    const outcome = tallyOf(marks.all, right);
    setTally(outcome);
    onAnswer(outcome);
    viewer.setOverlay(true);
    viewer.choose(right[0]?.image ?? viewer.index);
  }
  /** Marks the middle half of the visible area, for a user without a pointer. */
  function markMiddle(): void {
    const { pane, view, toImage } = viewer;
    tools.add(boxAround([0.25, 0.75].map((it) => snap(toImage({ x: it * pane.width, y: it * pane.height }), view))));
  }
  const ownShapes = marks.all.map(({ image, shape }, index) =>
    image === viewer.index ? (
      <Outline key={index} {...{ viewer, shape }} kind="disputed" colour={UNLABELLED.colour("")} />
    ) : null,
  );
  const shapes = tally ? (
    <>
      {ownShapes}
      <Overlay {...{ scan, viewer }} />
    </>
  ) : (
    <Drawing {...{ viewer, marks, tools }} classes={UNLABELLED} backgroundShapes={[]} />
  );
  return (
    <Stack>
      {tally ? (
        <Verdict tone={tally.misses + tally.falseAlarms > 0 ? "suspended" : "valid"} detail={t("tally", { ...tally })}>
          {t("rightAnswer", { count: right.length })}
        </Verdict>
      ) : (
        <p>{t("task", { count: views.length })}</p>
      )}
      <Actions>
        {/* One button serves both steps, so that it keeps the focus. */}
        <Button kind="primary" disabled={!tally && !viewer.pixels?.data} onClick={tally ? onNext : answer}>
          {t(tally ? "next" : marks.all.length > 0 ? "check" : "nothing")}
        </Button>
        {tally ? (
          right.map((it, index) => (
            <ShowButton key={it.id} viewer={viewer} marks={[it]} text={t("objectNo", { number: index + 1 })} />
          ))
        ) : (
          <>
            <Button onClick={markMiddle}>{t("markMiddle")}</Button>
            <Button aria-disabled={!tools.undo} onClick={tools.undo}>
              {t("undo")}
            </Button>
            <Button kind="link" onClick={onNext}>
              {t("skip")}
            </Button>
          </>
        )}
      </Actions>
      <LightTable viewer={viewer} panes={[{ shapes }]} />
      <small>{tally ? t("ownShapes") : t("keys")}</small>
    </Stack>
  );
}
