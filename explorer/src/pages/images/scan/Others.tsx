/**
 * Tells an annotator that other people have already annotated the scan. Their shapes stay hidden until the annotator
 * asks for them. A mark is a labelled shape, and `marks` is this annotator's draft.
 */
import { type ReactElement, useState } from "react";
import { useSession } from "../../../api/session";
import { useText } from "../../../text";
import { Note } from "../../../ui/feedback";
import { Button } from "../../../ui/fields";
import { markOf, type Marks } from "./draft";
import { objectsOf, effectiveMarks } from "./matched";
import { countOtherAnnotators, type ScanData } from "./record";

export function Others({ scan, marks }: { scan: ScanData; marks: Marks }): ReactElement | null {
  const t = useText("scan");
  const { pseudonym } = useSession().account;
  const [hasRequested, setHasRequested] = useState(false);
  const existingShapes = objectsOf(scan).flatMap((it) => effectiveMarks(it).slice(0, 1).map(markOf));
  if (countOtherAnnotators(scan, pseudonym) === 0) return null;
  function copyExistingShapes(): void {
    setHasRequested(true);
    if (existingShapes.length > 0) marks.set(existingShapes);
  }
  return (
    <Note>
      <p>{t("independent")}</p>
      {marks.all.length === 0 && (
        <>
          <p>{t("reviewHint")}</p>
          <Button kind="link" onClick={copyExistingShapes}>
            {t("startFromExisting")}
          </Button>
          <p role="status">{hasRequested && existingShapes.length === 0 && t("noneExisting")}</p>
        </>
      )}
    </Note>
  );
}
