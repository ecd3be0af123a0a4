/** Keeps a user from saving "nothing there" for a view that the light table has not shown, unless the user confirms. */
import type { ReactElement } from "react";
import { useFormat, useText } from "../../../text";
import { Note } from "../../../ui/feedback";
import { Check } from "../../../ui/fields";
import type { Viewer } from "./viewer";

export function Unseen({ viewer }: { viewer: Viewer }): ReactElement | null {
  const t = useText("scan");
  const format = useFormat();
  // The editor refuses to save while the chosen view loads.
  const unseen = viewer.unseen.filter((it) => it !== viewer.index || !viewer.pixels?.isPending);
  if (unseen.length === 0) return null;
  const views = format.list(unseen.map((it) => format.number(it + 1)));
  return (
    <Note tone="suspended">
      <p>{t("unseen", { count: unseen.length, views })}</p>
      <Check label={t("seenElsewhere")} required onChange={() => undefined} />
    </Note>
  );
}
