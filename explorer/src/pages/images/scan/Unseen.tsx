/**
 * Asks for a confirmation before the user saves a scan without any shapes, if some of its views have not been
 * displayed.
 */
import type { ReactElement } from "react";
import { useFormat, useText } from "../../../text";
import { Note } from "../../../ui/feedback";
import { Check } from "../../../ui/fields";
import type { Viewer } from "./viewer";

export function Unseen({ viewer }: { viewer: Viewer }): ReactElement | null {
  const t = useText("scan");
  const format = useFormat();
  // Ignore the current view while it is loading, because the editor already refuses to save during that time.
  const unseen = viewer.unseenViewIndexes.filter((it) => it !== viewer.index || !viewer.pixels?.isPending);
  if (unseen.length === 0) return null;
  const views = format.list(unseen.map((it) => format.number(it + 1)));
  return (
    <Note tone="suspended">
      <p>{t("unseen", { count: unseen.length, views })}</p>
      <Check label={t("seenElsewhere")} required onChange={() => undefined} />
    </Note>
  );
}
